<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.mesh</groupId>
    <artifactId>mesh-parent</artifactId>
    <version>0.4.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>mesh-client</artifactId>
  <name>Mesh client: for programs that are not peers, and for handlers of tasks</name>

  <dependencies>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-protocols</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>${jackson.version}</version></dependency>
    <!-- The mapper finds these at run time. A peer has the same ones, so both write the same JSON. -->
    <dependency><groupId>com.fasterxml.jackson.datatype</groupId><artifactId>jackson-datatype-jdk8</artifactId><version>${jackson.version}</version></dependency>
    <dependency><groupId>com.fasterxml.jackson.datatype</groupId><artifactId>jackson-datatype-jsr310</artifactId><version>${jackson.version}</version></dependency>
    <dependency><groupId>com.fasterxml.jackson.module</groupId><artifactId>jackson-module-parameter-names</artifactId><version>${jackson.version}</version></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory><filtering>true</filtering></resource>
    </resources>
    <plugins>
      <!-- Finds the commit for release.properties. Sources without git build all the same. -->
      <plugin>
        <groupId>io.github.git-commit-id</groupId>
        <artifactId>git-commit-id-maven-plugin</artifactId>
        <version>9.2.0</version>
        <configuration>
          <useNativeGit>true</useNativeGit>
          <failOnNoGitDirectory>false</failOnNoGitDirectory>
          <failOnUnableToExtractRepoInfo>false</failOnUnableToExtractRepoInfo>
          <abbrevLength>8</abbrevLength>
          <gitDescribe><abbrev>8</abbrev><match>no-tag</match></gitDescribe>
          <includeOnlyProperties><includeOnlyProperty>^git.commit.id.describe$</includeOnlyProperty></includeOnlyProperties>
        </configuration>
        <executions><execution><goals><goal>revision</goal></goals></execution></executions>
      </plugin>
    </plugins>
  </build>
</project>
