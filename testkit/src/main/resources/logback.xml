<configuration>
  <!-- The tools and the tests log as the server does. -->
  <include resource="io/conclave/node/log/logback.xml"/>
</configuration>
