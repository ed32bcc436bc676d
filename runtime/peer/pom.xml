<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.mesh</groupId>
    <artifactId>mesh-parent</artifactId>
    <version>0.7.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>mesh-runtime</artifactId>
  <name>Mesh runtime: a living peer</name>

  <properties>
    <mesh.test.threads>1.5</mesh.test.threads>
  </properties>

  <dependencies>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-protocols</artifactId></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-persistence</artifactId></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-client</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-typed_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster-typed_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster-sharding-typed_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-typed_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-serialization-jackson_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-slf4j_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-stream_${scala.binary}</artifactId></dependency>
    <dependency><groupId>com.cronutils</groupId><artifactId>cron-utils</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-handler</artifactId></dependency>
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-api</artifactId></dependency>
    <!-- Only pBFT uses it, for faster signatures. -->
    <dependency><groupId>org.conscrypt</groupId><artifactId>conscrypt-openjdk-uber</artifactId><optional>true</optional></dependency>

    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-persistence</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_${scala.binary}</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><scope>test</scope></dependency>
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
                <include>dev/mesh/MeshOfOne*</include>
                <include>dev/mesh/http/Fake*</include>
                <include>dev/mesh/process/LeftProcess*</include>
                <include>**/*Fuzzer*</include>
                <include>**/WireMessagesTest*</include>
                <include>logback-test.xml</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
