<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.mesh</groupId>
    <artifactId>mesh-parent</artifactId>
    <version>0.7.0</version>
  </parent>
  <artifactId>mesh-persistence</artifactId>
  <name>Mesh persistence: what peers remember</name>

  <properties>
    <pekko-projection.version>1.0.0</pekko-projection.version>
  </properties>

  <dependencies>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-protocols</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-typed_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-typed_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-query_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-serialization-jackson_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-slf4j_${scala.binary}</artifactId></dependency>
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></dependency>
    <!-- Only for the signature of Replicated.loop; the peer, which implements it, brings Netty. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_${scala.binary}</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-persistence-testkit_${scala.binary}</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-projection-eventsourced_${scala.binary}</artifactId><version>${pekko-projection.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-projection-jdbc_${scala.binary}</artifactId><version>${pekko-projection.version}</version><scope>test</scope></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-protocols</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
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
                <include>dev/mesh/persistence/store/StoreFixtures*</include>
                <include>dev/mesh/persistence/store/DeletedRanges*</include>
                <include>dev/mesh/testing/*</include>
                <include>META-INF/services/*</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
