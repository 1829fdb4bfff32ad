<configuration>
  <!-- Outputs, format and levels come from the flags; see LogFlags. The default is stderr. -->
  <appender name="outputs" class="io.conclave.node.log.LogAppender"/>

  <!-- Whoever reads the log may stand still, as a terminal after Ctrl-S: lines are lost then, and nobody waits. -->
  <appender name="log" class="ch.qos.logback.classic.AsyncAppender">
    <queueSize>1024</queueSize>
    <discardingThreshold>0</discardingThreshold>
    <neverBlock>true</neverBlock>
    <maxFlushTime>1000</maxFlushTime>
    <appender-ref ref="outputs"/>
  </appender>

  <turboFilter class="io.conclave.node.log.Repetitions"/>

  <!-- What Pekko has to tell of starts, stops and peers, our own parts tell in fewer words. -->
  <logger name="org.apache.pekko" level="WARN"/>

  <!-- Raft reports silent members, so the warnings of Pekko Cluster would repeat that. -->
  <logger name="org.apache.pekko.cluster" level="ERROR"/>
  <logger name="org.apache.pekko.remote.PhiAccrualFailureDetector" level="ERROR"/>

  <!-- Of use to nobody here: how Netty makes up an id where there is no network card. -->
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>

  <!-- Frames of streams that have ended: clients that give up early send them. -->
  <logger name="io.netty.handler.codec.http2" level="WARN"/>

  <!-- A peer that is down: every attempt to reach it would be a warning of its own. -->
  <logger name="org.apache.pekko.stream" level="ERROR"/>

  <root level="INFO">
    <appender-ref ref="log"/>
  </root>
</configuration>
