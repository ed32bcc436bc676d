<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.mesh</groupId>
    <artifactId>mesh-parent</artifactId>
    <version>0.7.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>mesh-workflow-testkit</artifactId>
  <name>Mesh test kit for workflows: a ledger in memory, and a clock that skips</name>

  <properties>
    <!-- One test of a simulation plays many seeds. -->
    <mesh.test.timeout>10 m</mesh.test.timeout>
  </properties>

  <dependencies>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-client</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>2.0.20</version><optional>true</optional></dependency>

    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.projectreactor</groupId><artifactId>reactor-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Gives the world of the sagas to the test with real peers, and crashes to the tests of the adapter. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <goals><goal>test-jar</goal></goals>
            <configuration>
              <includes>
                <include>dev/mesh/testkit/sagas/*</include>
                <include>dev/mesh/testkit/workflow/KillingLedger*</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>no-peer</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <bannedDependencies>
                  <message>This kit needs only mesh-client. Move shared code there, and a test that needs a peer to multi-jvm-tests.</message>
                  <excludes><exclude>dev.mesh</exclude><exclude>org.apache.pekko</exclude><exclude>org.rocksdb</exclude><exclude>io.netty</exclude></excludes>
                  <includes><include>dev.mesh:mesh-client</include><include>dev.mesh:mesh-protocols</include></includes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
