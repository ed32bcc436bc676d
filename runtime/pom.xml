<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.mesh</groupId>
    <artifactId>mesh-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>mesh-runtime</artifactId>
  <name>Mesh runtime: a living peer</name>

  <dependencies>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-protocols</artifactId></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-persistence</artifactId></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-client</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-typed_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster-typed_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-typed_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-serialization-jackson_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-slf4j_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-stream_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-http_${scala.binary}</artifactId></dependency>
    <dependency><groupId>com.cronutils</groupId><artifactId>cron-utils</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-handler</artifactId></dependency>
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-api</artifactId></dependency>
    <dependency><groupId>org.conscrypt</groupId><artifactId>conscrypt-openjdk-uber</artifactId></dependency>

    <!-- For launched peers and the command line. Optional, so that applications do not inherit it. -->
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><optional>true</optional></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><optional>true</optional></dependency>
    <dependency><groupId>io.modelcontextprotocol.sdk</groupId><artifactId>mcp-core</artifactId><optional>true</optional></dependency>
    <dependency><groupId>io.modelcontextprotocol.sdk</groupId><artifactId>mcp-json-jackson2</artifactId><optional>true</optional></dependency>
    <dependency><groupId>io.projectreactor</groupId><artifactId>reactor-core</artifactId><optional>true</optional></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><optional>true</optional></dependency>

    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-persistence</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_${scala.binary}</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-sdk-testing</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
              <mainClass>dev.mesh.cli.Main</mainClass>
              <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
            </manifest>
            <manifestEntries>
              <Add-Opens>java.base/java.nio java.base/sun.nio.ch</Add-Opens>
              <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <excludeGroupIds>org.bouncycastle</excludeGroupIds>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
          <!-- Only the commands that make certificates get Bouncy Castle. Its large signed jars would take
               memory in every peer, even unused. -->
          <execution>
            <id>lib-keys</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeGroupIds>org.bouncycastle</includeGroupIds>
              <outputDirectory>${project.build.directory}/lib/keys</outputDirectory>
            </configuration>
          </execution>
          <!-- RocksDB's native code for Linux with glibc on x86-64 and arm64. On other systems, each start unpacks it. -->
          <execution>
            <id>lib-native</id>
            <phase>package</phase>
            <goals><goal>unpack-dependencies</goal></goals>
            <configuration>
              <includeArtifactIds>rocksdbjni</includeArtifactIds>
              <includes>librocksdbjni-linux64.so,librocksdbjni-linux-aarch64.so</includes>
              <outputDirectory>${project.build.directory}/lib/native</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The tar.gz with its list of components (SBOM). The script bin/mesh builds without them. -->
    <profile>
      <id>package</id>
      <activation><property><name>!mesh.quick</name></property></activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <version>2.9.3</version>
            <configuration>
              <projectType>application</projectType>
              <outputFormat>json</outputFormat>
              <outputName>sbom</outputName>
            </configuration>
            <executions>
              <execution><phase>package</phase><goals><goal>makeBom</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-assembly-plugin</artifactId>
            <version>3.8.0</version>
            <configuration>
              <descriptors><descriptor>src/package/assembly.xml</descriptor></descriptors>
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
  </profiles>
</project>
