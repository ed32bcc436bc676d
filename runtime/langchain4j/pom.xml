<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.mesh</groupId>
    <artifactId>mesh-parent</artifactId>
    <version>0.7.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>mesh-langchain4j</artifactId>
  <name>Mesh adapter for LangChain4j: durable agents</name>

  <dependencies>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-client</artifactId></dependency>
    <dependency><groupId>dev.langchain4j</groupId><artifactId>langchain4j</artifactId><version>${langchain4j.version}</version></dependency>
    <dependency><groupId>dev.langchain4j</groupId><artifactId>langchain4j-http-client</artifactId><version>${langchain4j.version}</version></dependency>

    <dependency><groupId>dev.langchain4j</groupId><artifactId>langchain4j-open-ai</artifactId><version>${langchain4j.version}</version><scope>test</scope></dependency>
    <dependency>
      <groupId>dev.langchain4j</groupId><artifactId>langchain4j-mcp</artifactId><version>1.24.0-beta34</version><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-workflow-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-workflow-testkit</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
    <!-- RealClientsTest stores the answers and errors of these clients. -->
    <dependency><groupId>com.openai</groupId><artifactId>openai-java</artifactId><version>4.111.0</version><scope>test</scope></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-jdbc</artifactId><version>${spring.version}</version><scope>test</scope></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><scope>test</scope></dependency>
    <!-- The tests start a peer in a process of its own. -->
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-cli</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-persistence</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- The tests compare with plain LangChain4j. Its reprompt of a stream blocks a thread of the common pool, and needs a second one. -->
          <argLine>-Xmx1g -XX:+UseParallelGC ${mesh.test.jit} ${mesh.jvm.opens} -Djava.util.concurrent.ForkJoinPool.common.parallelism=8</argLine>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
