<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.mesh</groupId>
    <artifactId>mesh-parent</artifactId>
    <version>0.7.0</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>
  <artifactId>mesh-spring-boot-starter</artifactId>
  <name>Mesh starter: a peer in a Spring Boot application</name>

  <!-- This starter has no code: mesh-spring starts a peer when it finds the peer's classes. -->
  <dependencies>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-runtime</artifactId></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-spring</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId><version>${spring-boot3.version}</version></dependency>
  </dependencies>
</project>
