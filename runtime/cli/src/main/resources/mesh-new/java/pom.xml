<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>orders</artifactId>
  <version>1.0-SNAPSHOT</version>

  <properties>
    <mesh.version>@VERSION@</mesh.version>
    <maven.compiler.release>25</maven.compiler.release>
    <maven.compiler.parameters>true</maven.compiler.parameters>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- Without these options, the JDK warns of libraries. .mvn/jvm.config has them for Maven's own JVM and for ./start. -->
    <jvm.options>--enable-native-access=ALL-UNNAMED -Dsun.misc.unsafe.memory.access=allow</jvm.options>
    <argLine>${jvm.options}</argLine>
  </properties>

  <!-- The mesh's libraries are in no public registry, so this project has copies of them. -->
  <repositories>
    <repository>
      <id>mesh-vendor</id>
      <url>file://${project.basedir}/vendor</url>
    </repository>
  </repositories>

  <dependencies>
    <dependency>
      <groupId>dev.mesh</groupId>
      <artifactId>mesh-client</artifactId>
      <version>${mesh.version}</version>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <version>5.14.5</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.mesh</groupId>
      <artifactId>mesh-workflow-testkit</artifactId>
      <version>${mesh.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
      <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
      <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version></plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>3.8.1</version>
        <configuration><mainClass>orders.Main</mainClass></configuration>
      </plugin>
    </plugins>
  </build>
</project>
