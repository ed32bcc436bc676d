<?xml version="1.0" encoding="UTF-8"?>
<!-- A user's project; build.gradle is the same for Gradle. ../trial.py gives mesh.repository and mesh.version. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>org.example</groupId>
  <artifactId>greeting</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <repositories>
    <repository><id>mesh</id><url>${mesh.repository}</url><releases><checksumPolicy>fail</checksumPolicy></releases></repository>
  </repositories>

  <dependencies>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-client</artifactId><version>${mesh.version}</version></dependency>
    <!-- These bring all other modules. -->
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-testkit</artifactId><version>${mesh.version}</version><scope>test</scope></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-langchain4j</artifactId><version>${mesh.version}</version><scope>test</scope></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-spring-boot-starter</artifactId><version>${mesh.version}</version><scope>test</scope></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-client-spring-boot-starter</artifactId><version>${mesh.version}</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>3.8.1</version>
        <configuration><executable>java</executable></configuration>
        <executions>
          <execution>
            <id>client</id>
            <configuration><commandlineArgs>-cp %classpath Greeting</commandlineArgs></configuration>
          </execution>
          <execution>
            <id>embedded</id>
            <configuration><commandlineArgs>-cp %classpath EmbeddedGreeting</commandlineArgs><classpathScope>test</classpathScope></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
