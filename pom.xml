<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.mesh</groupId>
  <artifactId>mesh-parent</artifactId>
  <version>0.7.0</version>
  <packaging>pom</packaging>
  <name>Mesh Coordinator</name>
  <description>A peer-to-peer coordination runtime for the JVM, on Apache Pekko</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>

  <!-- Downward only: multi-jvm-tests -> cli -> server -> peer -> persistence -> protocols, peer -> client -> protocols, spring -> peer, testkit -> client, and langchain4j -> client. -->
  <modules>
    <module>protocols</module>
    <module>persistence</module>
    <module>runtime/client</module>
    <module>runtime/testkit</module>
    <module>runtime/peer</module>
    <module>runtime/server</module>
    <module>runtime/cli</module>
    <module>runtime/spring</module>
    <module>runtime/spring/peer</module>
    <module>runtime/spring/client</module>
    <module>runtime/spring/example</module>
    <module>runtime/langchain4j</module>
    <module>multi-jvm-tests</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <!-- runtime/docs/internals/contributing.md says which libraries stay behind their latest release, and why. -->
    <scala.binary>2.13</scala.binary>
    <pekko.version>1.7.0</pekko.version>
    <pekko-http.version>1.4.2</pekko-http.version>
    <pekko-multi-node.version>1.4.0</pekko-multi-node.version>
    <!-- The series that Pekko uses. -->
    <jackson.version>2.21.10</jackson.version>
    <jackson3.version>3.3.1</jackson3.version>
    <!-- The peer and its server also run on Netty 4.1, which Spring Boot 3 chooses. The tests of runtime/spring/example use that. -->
    <netty.version>4.2.22.Final</netty.version>
    <!-- Pekko brings an older ASM, which cannot read the class files of Java 25. -->
    <asm.version>9.11.1</asm.version>
    <rocksdb.version>11.14.0</rocksdb.version>
    <logback.version>1.6.10</logback.version>
    <picocli.version>4.7.7</picocli.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <cron-utils.version>9.2.1</cron-utils.version>
    <mcp.version>2.2.1</mcp.version>
    <reactor.version>3.9.1</reactor.version>
    <micrometer.version>1.18.1</micrometer.version>
    <opentelemetry.version>1.69.1</opentelemetry.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <conscrypt.version>2.10.0</conscrypt.version>
    <selenium.version>4.55.0</selenium.version>
    <spring-boot3.version>3.5.16</spring-boot3.version>
    <spring.version>6.2.19</spring.version> <!-- as in Spring Boot 3 -->
    <spring-boot4.version>4.2.1</spring-boot4.version>
    <langchain4j.version>1.24.0</langchain4j.version>
    <jazzer.version>0.30.0</jazzer.version>
    <apiguardian.version>1.1.2</apiguardian.version>
    <jspecify.version>1.0.1</jspecify.version>
    <junit.version>5.14.5</junit.version>
    <awaitility.version>4.4.1</awaitility.version>
    <archunit.version>1.5.1</archunit.version>
    <errorprone.version>2.54.0</errorprone.version>
    <google-java-format.version>2.0.0</google-java-format.version>
    <surefire.version>3.7.0</surefire.version>
    <!-- What a JVM that runs a peer needs: distributed data's LMDB store reads buffers' addresses. -->
    <mesh.jvm.opens>--add-opens java.base/java.nio=ALL-UNNAMED --add-opens java.base/sun.nio.ch=ALL-UNNAMED</mesh.jvm.opens>

    <!-- Failsafe 3.6 no longer listens to skipTests by itself. -->
    <skipTests>false</skipTests>
    <skipITs>${skipTests}</skipITs>

    <!-- A test that takes longer fails with a dump of all threads. It runs on a thread of its own,
         so that the others go on even if it cannot be interrupted. -->
    <mesh.test.timeout>5 m</mesh.test.timeout>
    <!-- The test classes that run at once, for each processor. More than 1 pays where tests wait for timers. -->
    <mesh.test.threads>1</mesh.test.threads>
    <!-- Test classes run side by side. Those that change something global
         have a @ResourceLock, or are @Isolated if any other class may read it. -->
    <mesh.test.parameters>
      junit.jupiter.extensions.autodetection.enabled = true
      junit.jupiter.execution.timeout.default = ${mesh.test.timeout}
      junit.jupiter.execution.timeout.thread.mode.default = SEPARATE_THREAD
      junit.jupiter.execution.timeout.threaddump.enabled = true
      junit.jupiter.execution.parallel.enabled = true
      junit.jupiter.execution.parallel.mode.default = same_thread
      junit.jupiter.execution.parallel.mode.classes.default = concurrent
      junit.jupiter.execution.parallel.config.dynamic.factor = ${mesh.test.threads}
    </mesh.test.parameters>
    <!-- The JUnit tags of the tests that run. The profiles "lane2" and "long" choose others. -->
    <mesh.test.tags>!long &amp; !lane2</mesh.test.tags>
    <!-- Simulations run this many times their usual number of seeds. -->
    <mesh.sim.factor>1</mesh.sim.factor>
    <!-- Most tests end before the optimizing JIT compiler pays off. Simulations turn it on again. -->
    <mesh.test.jit>-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=128m</mesh.test.jit>
    <!-- With little inlining, it pays off within seconds. -->
    <mesh.simulation.jit>-XX:FreqInlineSize=50 -XX:InlineSmallCode=500 -XX:MaxInlineLevel=6 -XX:Tier3DelayOn=1 -XX:Tier3DelayOff=0 -XX:Tier0ProfilingStartPercentage=2000</mesh.simulation.jit>
    <!-- Seconds after which the JVM that runs a module's tests is killed. -->
    <surefire.timeout>1200</surefire.timeout>
    <failsafe.timeout>3600</failsafe.timeout>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>dev.mesh</groupId><artifactId>mesh-protocols</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.mesh</groupId><artifactId>mesh-persistence</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.mesh</groupId><artifactId>mesh-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.mesh</groupId><artifactId>mesh-workflow-testkit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.mesh</groupId><artifactId>mesh-runtime</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.mesh</groupId><artifactId>mesh-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.mesh</groupId><artifactId>mesh-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.mesh</groupId><artifactId>mesh-spring</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-bom_${scala.binary}</artifactId><version>${pekko.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-http_${scala.binary}</artifactId><version>${pekko-http.version}</version></dependency>
      <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-multi-node-testkit_${scala.binary}</artifactId><version>${pekko-multi-node.version}</version></dependency>
      <dependency><groupId>com.fasterxml.jackson</groupId><artifactId>jackson-bom</artifactId><version>${jackson.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${netty.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.ow2.asm</groupId><artifactId>asm-bom</artifactId><version>${asm.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>${rocksdb.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>com.cronutils</groupId><artifactId>cron-utils</artifactId><version>${cron-utils.version}</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>${hdrhistogram.version}</version></dependency>
      <dependency><groupId>io.modelcontextprotocol.sdk</groupId><artifactId>mcp-core</artifactId><version>${mcp.version}</version></dependency>
      <dependency>
        <groupId>io.modelcontextprotocol.sdk</groupId><artifactId>mcp-json-jackson2</artifactId><version>${mcp.version}</version>
        <!-- Pekko chooses the version of Jackson: its module for Scala refuses any other. -->
        <exclusions>
          <exclusion><groupId>com.fasterxml.jackson.core</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>com.fasterxml.jackson.dataformat</groupId><artifactId>*</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency><groupId>io.projectreactor</groupId><artifactId>reactor-core</artifactId><version>${reactor.version}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>org.conscrypt</groupId><artifactId>conscrypt-openjdk-uber</artifactId><version>${conscrypt.version}</version></dependency>
      <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-api</artifactId><version>${opentelemetry.version}</version></dependency>
      <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-sdk-testing</artifactId><version>${opentelemetry.version}</version></dependency>
      <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><version>${jazzer.version}</version></dependency>
      <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId><version>${apiguardian.version}</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>2.6.260</version></dependency>
      <dependency><groupId>org.mariadb.jdbc</groupId><artifactId>mariadb-java-client</artifactId><version>4.0.0</version></dependency>
      <dependency>
        <groupId>com.mysql</groupId><artifactId>mysql-connector-j</artifactId><version>26.10.0</version>
        <exclusions><exclusion><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>42.7.15</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><version>${archunit.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration><archive><manifest><addDefaultImplementationEntries>true</addDefaultImplementationEntries></manifest></archive></configuration>
        </plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>${surefire.version}</version>
          <configuration>
            <groups>${mesh.test.tags}</groups>
            <properties><configurationParameters>${mesh.test.parameters}</configurationParameters></properties>
          </configuration>
          <executions>
            <execution><goals><goal>integration-test</goal><goal>verify</goal></goals></execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <doclint>all,-missing</doclint>
            <quiet>true</quiet>
            <detectOfflineLinks>false</detectOfflineLinks>
            <!-- Javadoc can fail on the sources of records that it must leave out, so it reads their classes. -->
            <additionalOptions><option>-sourcepath none</option></additionalOptions>
            <additionalJOptions><option>-J-XX:TieredStopAtLevel=1</option></additionalJOptions>
            <!-- The types with @API(status = STABLE); JavaApiTest compares both. -->
            <sourceFileIncludes>
              <sourceFileInclude>dev/mesh/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/client/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/client/lock/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/client/worker/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/decision/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/events/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/gossip/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/json/MeshJson.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/json/ValueMapper.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/langchain4j/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/lock/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/memory/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/pekko/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/spring/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/statemachine/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/task/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/task/data/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/task/schedule/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/task/steps/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/testkit/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/testkit/workflow/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/workflow/*.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/persistence/ReplicatedLogException.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/persistence/replicated/JournalRefusedException.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/persistence/replicated/ReplicatedReadJournal.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/persistence/replicated/SliceOffset.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/persistence/store/StoreException.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/protocols/Bytes.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/protocols/GroupId.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/protocols/MeshException.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/protocols/PeerId.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/protocols/decision/Decision.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/protocols/decision/Motion.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/protocols/gossip/aggregation/Aggregate.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/protocols/locks/Claim.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/protocols/locks/LockView.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/protocols/locks/Permits.java</sourceFileInclude>
              <sourceFileInclude>dev/mesh/security/MutualTls.java</sourceFileInclude>
            </sourceFileIncludes>
            <sourceFileExcludes>
              <sourceFileExclude>dev/mesh/client/EventStream.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/KeyFile.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/MemoryUpdates.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/Reply.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/Release.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/RemoteDecisions.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/SignalCalls.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/StoredHistory.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/TaskCalls.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/TaskWaits.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/TeamPrefix.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/TextFile.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/Urls.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/ValueCalls.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/WatchThread.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/WorkflowCalls.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/lock/HeldLocks.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/lock/RemoteSession.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/lock/SessionClock.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/client/worker/RemoteWorkers.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/memory/Entry.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/memory/Usage.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/memory/Write.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/spring/MeshLifecycle.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/spring/TemporaryMesh.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/task/BuiltInKinds.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/task/PayloadReader.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/task/RunningHandler.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/task/data/UnreadSignals.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/task/schedule/ScheduleKind.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/testkit/ApplicationStarter.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/testkit/ChildJvm.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/testkit/PeerLogs.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/testkit/PeerProcess.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/workflow/Door.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/workflow/HandledKinds.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/workflow/KindHandler.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/workflow/JobStep.java</sourceFileExclude>
              <sourceFileExclude>dev/mesh/workflow/Values.java</sourceFileExclude>
            </sourceFileExcludes>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>build-environment</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>[25,)</version></requireJavaVersion>
                <requireMavenVersion><version>[3.10,)</version></requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <fork>false</fork>
          <parameters>true</parameters>
          <compilerArgs>
            <arg>-Xlint:all,-processing,-serial,-classfile,-path</arg>
            <arg>-Werror</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <java>
            <googleJavaFormat><version>${google-java-format.version}</version></googleJavaFormat>
            <removeUnusedImports/>
          </java>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>${surefire.version}</version>
        <configuration>
          <argLine>-Xmx1g -XX:+UseParallelGC ${mesh.test.jit} ${mesh.jvm.opens}</argLine>
          <!-- Test probes wait long, because a busy machine can be ten times slower. -->
          <systemPropertyVariables>
            <mesh.sim.factor>${mesh.sim.factor}</mesh.sim.factor>
            <pekko.actor.testkit.typed.single-expect-default>30s</pekko.actor.testkit.typed.single-expect-default>
            <pekko.actor.testkit.typed.default-timeout>30s</pekko.actor.testkit.typed.default-timeout>
            <pekko.actor.testkit.typed.system-shutdown-default>60s</pekko.actor.testkit.typed.system-shutdown-default>
            <pekko.test.single-expect-default>30s</pekko.test.single-expect-default>
          </systemPropertyVariables>
          <trimStackTrace>false</trimStackTrace>
          <groups>${mesh.test.tags}</groups>
          <properties><configurationParameters>${mesh.test.parameters}</configurationParameters></properties>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- CI's second lane: the slow tests, the package, the page, Spring, and one real test of each kind of fault. -->
    <profile>
      <id>lane2</id>
      <properties>
        <mesh.test.tags>lane2 &amp; !long</mesh.test.tags>
        <surefire.timeout>2400</surefire.timeout>
      </properties>
    </profile>
    <!-- Error Prone and the check of the format. Together they take longer than the rest of the build. -->
    <profile>
      <id>lint</id>
      <build>
        <plugins>
          <!-- Error Prone sees only what is compiled again. -->
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <id>classes</id>
                <phase>validate</phase>
                <goals><goal>clean</goal></goals>
                <configuration>
                  <excludeDefaultDirectories>true</excludeDefaultDirectories>
                  <filesets>
                    <fileset><directory>${project.build.outputDirectory}</directory></fileset>
                    <fileset><directory>${project.build.testOutputDirectory}</directory></fileset>
                  </filesets>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgs combine.children="append">
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <!-- InlineFormatString is off, because a long format reads better with a name.
                     MixedMutabilityReturnType is off, because List.of() is the usual early return. -->
                <arg>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -Xep:InlineFormatString:OFF -Xep:MixedMutabilityReturnType:OFF</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
              </annotationProcessorPaths>
            </configuration>
          </plugin>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions><execution><phase>validate</phase><goals><goal>check</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- All tests: mvn -Plong verify -->
    <profile>
      <id>long</id>
      <properties>
        <mesh.test.tags>any() | none()</mesh.test.tags>
        <mesh.sim.factor>5</mesh.sim.factor>
        <!-- The time-outs grow with the seeds. -->
        <mesh.test.timeout>25 m</mesh.test.timeout>
        <surefire.timeout>6000</surefire.timeout>
        <failsafe.timeout>21600</failsafe.timeout>
      </properties>
    </profile>
    <!-- Simulations of more seeds than a build runs take as long as they take. -->
    <profile>
      <id>soak</id>
      <activation><property><name>mesh.sim.seeds</name></property></activation>
      <properties>
        <mesh.test.timeout>1 d</mesh.test.timeout>
        <surefire.timeout>0</surefire.timeout>
      </properties>
    </profile>
    <!-- The build of .ci/release, which first writes the owner into a copy of this file, and afterwards signs the jars. -->
    <profile>
      <id>release</id>
      <properties><skipTests>true</skipTests></properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.kordamp.maven</groupId>
            <artifactId>pomchecker-maven-plugin</artifactId>
            <version>1.14.0</version>
            <executions><execution><phase>validate</phase><goals><goal>check-maven-central</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions><execution><id>default-testCompile</id><phase>none</phase></execution></executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.5.0</version>
            <executions><execution><goals><goal>jar-no-fork</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions>
              <execution>
                <goals><goal>jar</goal></goals>
                <configuration>
                  <!-- Javadoc reads the module's internal classes from its jar. -->
                  <additionalDependencies>
                    <additionalDependency><groupId>dev.mesh</groupId><artifactId>${project.artifactId}</artifactId><version>${project.version}</version></additionalDependency>
                  </additionalDependencies>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- The build of the script bin/mesh, which only has to give a program that runs: no linters, no tests. -->
    <profile>
      <id>quick</id>
      <activation><property><name>mesh.quick</name></property></activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <proc>none</proc>
              <compilerArgs combine.self="override"/>
            </configuration>
            <executions><execution><id>default-testCompile</id><phase>none</phase></execution></executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions><execution><id>default-test</id><phase>none</phase></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- pBFT beside lying replicas: mvn -Pbyzantine -pl protocols test -->
    <profile>
      <id>byzantine</id>
      <properties>
        <test>PbftSimulationTest</test>
        <mesh.sim.factor>3200</mesh.sim.factor>
        <mesh.test.timeout>1 d</mesh.test.timeout>
        <surefire.timeout>0</surefire.timeout>
      </properties>
    </profile>
  </profiles>
</project>
