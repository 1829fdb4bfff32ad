<#-- The template of license-maven-plugin. Section 1 is generated. Review section 2 when a library changes. -->
Third-party software in Conclave
================================

Conclave's archive and its Debian package bundle the software below, unmodified. The jar of conclave-junit bundles most of it.
Conclave's own licence is the Apache License 2.0, whose text is in the file LICENSE.

  jars/    has the LICENSE and NOTICE files that the libraries carry in their jars.
  texts/   has the licences and notices that the jars do not carry.

The source code is available from the projects below, and as a rule from Maven Central with the classifier "sources".


1. Libraries
------------
<#list dependencyMap as entry>
<#assign library = entry.getKey()>

${library.groupId}:${library.artifactId}:${library.version}
    ${entry.getValue()?join("; ")}
<#if library.url?has_content>
    ${library.url}
</#if>
</#list>

Logback, Copyright (C) QOS.ch, offers a choice of two licences. Conclave uses it under the Eclipse Public License 2.0
(texts/EPL-2.0.txt).


2. Software inside these libraries
----------------------------------

The libraries contain the following code, which their POMs do not declare. The files in jars/ name further such code,
for example in Pekko, Jackson and the Scala library.

leveldbjni-all (with native code)
    LevelDB JNI       BSD-3-Clause   texts/leveldbjni.txt
    LevelDB           BSD-3-Clause   texts/leveldbjni.txt
    Snappy            BSD-3-Clause   texts/leveldbjni.txt
    HawtJNI runtime   EPL-1.0        texts/EPL-1.0.txt
        Copyright FuseSource Corp., IBM Corporation and others.
        Its source code is org.fusesource.hawtjni:hawtjni-runtime:1.9.

netty-tcnative-boringssl-static (with native code)
    BoringSSL                 Apache-2.0   jars/netty-tcnative-boringssl-static-*
    Tomcat Native             Apache-2.0   jars/netty-tcnative-boringssl-static-*
    Apache Portable Runtime   Apache-2.0   texts/apr-NOTICE.txt

netty-transport-native-epoll (with native code)
    The native code is Netty's own.

Netty
    Parts of Webbit, SLF4J, JCTools, Protocol Buffers, jbzip2 and other projects:
    texts/netty-NOTICE.txt and texts/netty-parts.txt

third-party-jackson-core
    Jackson, as repackaged by the AWS SDK   Apache-2.0   jars/third-party-jackson-core-*

guava
    The Public Suffix List, in compiled form   MPL-2.0   https://publicsuffix.org/


3. Java runtime
---------------

The archive and the Debian package contain a Java runtime. OpenJDK is licensed under the GNU General Public License,
version 2, with the Classpath Exception. In these packages, JAVA-RUNTIME.txt names the build and its source code, and
runtime/legal/ has its licences. The jar of conclave-junit contains no Java runtime.
