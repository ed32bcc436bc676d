<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.mesh</groupId>
    <artifactId>mesh-parent</artifactId>
    <version>0.7.0</version>
  </parent>
  <artifactId>mesh-testkit</artifactId>
  <name>Mesh test kit and multi-JVM tests: real sockets, real faults</name>

  <properties>
    <!-- Meshes of several JVMs start, fail and recover in one test. -->
    <mesh.test.timeout>25 m</mesh.test.timeout>
  </properties>

  <dependencies>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-cli</artifactId></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-workflow-testkit</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-persistence</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-cli</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-workflow-testkit</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <!-- Makes Maven build both starters before the package, and adds nothing to a class path. -->
    <dependency>
      <groupId>dev.mesh</groupId><artifactId>mesh-spring-boot-starter</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>dev.mesh</groupId><artifactId>mesh-client-spring-boot-starter</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <!-- JavaApiTest reads its signatures. -->
    <dependency>
      <groupId>dev.mesh</groupId><artifactId>mesh-langchain4j</artifactId><version>${project.version}</version><scope>test</scope>
    </dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.mariadb.jdbc</groupId><artifactId>mariadb-java-client</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.mysql</groupId><artifactId>mysql-connector-j</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
    <!-- Only users of MeshNodeSpec add it. Pekko would refuse to start the peers of all other users beside its older version. -->
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-multi-node-testkit_${scala.binary}</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_${scala.binary}</artifactId><scope>test</scope></dependency>
    <dependency>
      <groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-chrome-driver</artifactId><version>${selenium.version}</version><scope>test</scope>
      <!-- The test needs no tracing, and the peers bring their own version of OpenTelemetry. -->
      <exclusions><exclusion><groupId>io.opentelemetry</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-http_${scala.binary}</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <argLine>-Xmx1g -XX:+UseSerialGC ${mesh.test.jit}</argLine>
          <systemPropertyVariables>
            <mesh.sim.factor>${mesh.sim.factor}</mesh.sim.factor>
            <!-- Pekko's multi-node testkit has another version than the peers in this JVM. -->
            <pekko.fail-mixed-versions>off</pekko.fail-mixed-versions>
            <!-- JUnit adds a thread for each one that blocks. Too many meshes at once starve each other's heartbeats. -->
            <junit.jupiter.execution.parallel.config.dynamic.max-pool-size-factor>1</junit.jupiter.execution.parallel.config.dynamic.max-pool-size-factor>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The tar.gz of runtime/cli. It is packed here because it contains the test kit, which is built last. -->
    <profile>
      <id>package</id>
      <activation><property><name>!mesh.quick</name></property></activation>
      <properties><mesh.cli>${project.basedir}/../runtime/cli</mesh.cli></properties>
      <build>
        <plugins>
          <plugin>
            <!-- Users' class paths name only these two jars of the package, so each also gets the classes of its common module. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-antrun-plugin</artifactId>
            <version>3.2.0</version>
            <executions>
              <execution>
                <phase>package</phase>
                <goals><goal>run</goal></goals>
                <configuration>
                  <target>
                    <delete dir="${project.build.directory}/whole"/>
                    <zip destfile="${project.build.directory}/whole/mesh-testkit-${project.version}.jar" duplicate="preserve" modificationtime="${project.build.outputTimestamp}">
                      <zipfileset src="${project.build.directory}/mesh-testkit-${project.version}.jar"/>
                      <zipfileset src="${mesh.cli}/../testkit/target/mesh-workflow-testkit-${project.version}.jar" excludes="META-INF/maven/**"/>
                    </zip>
                    <zip destfile="${project.build.directory}/whole/mesh-spring-boot-starter-${project.version}.jar" duplicate="preserve" modificationtime="${project.build.outputTimestamp}">
                      <zipfileset src="${mesh.cli}/../spring/peer/target/mesh-spring-boot-starter-${project.version}.jar"/>
                      <zipfileset src="${mesh.cli}/../spring/target/mesh-spring-${project.version}.jar" excludes="META-INF/maven/**"/>
                    </zip>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-assembly-plugin</artifactId>
            <version>3.8.0</version>
            <configuration>
              <descriptors><descriptor>${mesh.cli}/src/package/assembly.xml</descriptor></descriptors>
              <outputDirectory>${mesh.cli}/target</outputDirectory>
              <finalName>mesh-${project.version}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
              <tarLongFileMode>posix</tarLongFileMode>
            </configuration>
            <executions>
              <execution><phase>package</phase><goals><goal>single</goal></goals></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- An hour of work under faults: mvn -Pchaos verify -pl multi-jvm-tests -am -->
    <profile>
      <id>chaos</id>
      <properties>
        <mesh.test.timeout>1 d</mesh.test.timeout>
        <failsafe.timeout>0</failsafe.timeout>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <includes><include>dev/mesh/multijvm/chaos/soak/ChaosSoak.java</include></includes>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
