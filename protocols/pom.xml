<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.mesh</groupId>
    <artifactId>mesh-parent</artifactId>
    <version>0.7.0</version>
  </parent>
  <artifactId>mesh-protocols</artifactId>
  <name>Mesh protocols: what peers say and decide</name>

  <properties>
    <mesh.test.jit>${mesh.simulation.jit}</mesh.test.jit>
  </properties>

  <dependencies>
    <!-- One annotation, which tells the API from the internals. Without it, applications' compilers would warn. -->
    <dependency><groupId>org.apiguardian</groupId><artifactId>apiguardian-api</artifactId></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Gives the helpers of these tests to the tests of other modules. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <goals><goal>test-jar</goal></goals>
            <configuration>
              <includes>
                <include>dev/mesh/protocols/simulation/Seed*</include>
                <include>dev/mesh/protocols/tasks/rows/MemoryRows*</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Changes the rules of tasks one line at a time, and counts the changes that a test notices:
         mvn -pl protocols -Pmutation test-compile -->
    <profile>
      <id>mutation</id>
      <properties>
        <mesh.mutation.classes>dev.mesh.protocols.tasks.*</mesh.mutation.classes>
        <mesh.mutation.threshold>75</mesh.mutation.threshold>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <version>1.30.2</version>
            <dependencies>
              <dependency><groupId>org.pitest</groupId><artifactId>pitest-junit5-plugin</artifactId><version>1.2.3</version></dependency>
            </dependencies>
            <configuration>
              <targetClasses>${mesh.mutation.classes}</targetClasses>
              <!-- Invariants is itself a check. -->
              <excludedClasses>dev.mesh.protocols.tasks.state.Invariants*</excludedClasses>
              <targetTests>dev.mesh.protocols.tasks.*</targetTests>
              <excludedGroups>long</excludedGroups>
              <mutationThreshold>${mesh.mutation.threshold}</mutationThreshold>
              <outputFormats>HTML,XML</outputFormats>
              <parseSurefireConfig>false</parseSurefireConfig>
              <parseSurefireArgLine>false</parseSurefireArgLine>
              <!-- A surviving mutant runs every seed. -->
              <jvmArgs>-Xmx1g,-XX:+UseSerialGC,-Dmesh.sim.seeds=10</jvmArgs>
            </configuration>
            <executions>
              <execution>
                <phase>test-compile</phase>
                <goals><goal>mutationCoverage</goal></goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
