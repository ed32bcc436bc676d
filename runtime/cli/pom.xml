<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.mesh</groupId>
    <artifactId>mesh-parent</artifactId>
    <version>0.7.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>mesh-cli</artifactId>
  <name>Mesh command line: launched peers, commands, benchmarks, the package</name>

  <properties>
    <mesh.test.threads>1.5</mesh.test.threads>
  </properties>

  <dependencies>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-server</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>org.conscrypt</groupId><artifactId>conscrypt-openjdk-uber</artifactId></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId></dependency>

    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-protocols</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-persistence</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-runtime</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>dev.mesh</groupId><artifactId>mesh-server</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-actor-testkit-typed_${scala.binary}</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-sdk-testing</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <!-- Also the templates of mesh new, which are resources. -->
        <configuration><java><includes><include>src/main/**/*.java</include><include>src/test/java/**/*.java</include></includes></java></configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
              <mainClass>dev.mesh.cli.Main</mainClass>
            </manifest>
            <manifestEntries>
              <Class-Path>lib/${project.build.finalName}-bench.jar lib/${project.build.finalName}-demo.jar lib/${project.build.finalName}-migrate.jar</Class-Path>
              <Add-Opens>java.base/java.nio java.base/sun.nio.ch</Add-Opens>
              <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
            </manifestEntries>
          </archive>
        </configuration>
        <executions>
          <!-- The benchmarks, the demo and the migration have jars of their own, which an installation may leave out. -->
          <execution>
            <id>default-jar</id>
            <configuration>
              <excludes><exclude>dev/mesh/cli/bench/**</exclude><exclude>dev/mesh/protocols/**</exclude><exclude>dev/mesh/cli/demo/**</exclude><exclude>dev/mesh/cli/migrate/**</exclude></excludes>
            </configuration>
          </execution>
          <execution>
            <id>bench</id>
            <goals><goal>jar</goal></goals>
            <configuration>
              <classifier>bench</classifier>
              <includes><include>dev/mesh/cli/bench/**</include><include>dev/mesh/protocols/**</include></includes>
              <archive combine.self="override"/>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
          <execution>
            <id>demo</id>
            <goals><goal>jar</goal></goals>
            <configuration>
              <classifier>demo</classifier>
              <includes><include>dev/mesh/cli/demo/**</include></includes>
              <archive combine.self="override"/>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
          <execution>
            <id>migrate</id>
            <goals><goal>jar</goal></goals>
            <configuration>
              <classifier>migrate</classifier>
              <includes><include>dev/mesh/cli/migrate/**</include></includes>
              <archive combine.self="override"/>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
          <!-- Gives the helpers of these tests to the tests of other modules. -->
          <execution>
            <goals><goal>test-jar</goal></goals>
            <configuration>
              <archive combine.self="override"/>
              <includes><include>dev/mesh/surface/SurfaceList.class</include><include>dev/mesh/cli/node/TestNode*.class</include></includes>
            </configuration>
          </execution>
        </executions>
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
    <!-- The tests, and the parts of the tar.gz, which multi-jvm-tests packs. The script bin/mesh builds without them. -->
    <profile>
      <id>package</id>
      <activation><property><name>!mesh.quick</name></property></activation>
      <build>
        <plugins>
          <!-- Simulations run in a JVM of their own, which has the optimizing compiler. -->
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution>
                <id>default-test</id>
                <configuration><excludedGroups>simulation</excludedGroups></configuration>
              </execution>
              <execution>
                <id>simulations</id>
                <goals><goal>test</goal></goals>
                <configuration>
                  <groups>simulation &amp; (${mesh.test.tags})</groups>
                  <argLine>-Xmx1g -XX:+UseParallelGC ${mesh.simulation.jit} ${mesh.jvm.opens}</argLine>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions>
              <execution>
                <id>package</id>
                <phase>prepare-package</phase>
                <goals><goal>javadoc-no-fork</goal></goals>
                <configuration>
                  <sourcepath>${basedir}/../../protocols/src/main/java;${basedir}/../../persistence/src/main/java;${basedir}/../client/src/main/java;${basedir}/../peer/src/main/java</sourcepath>
                  <doclint>none</doclint>
                  <doctitle>Mesh Coordinator ${project.version}</doctitle>
                  <windowtitle>Mesh Coordinator ${project.version}</windowtitle>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-antrun-plugin</artifactId>
            <version>3.2.0</version>
            <executions>
              <execution>
                <id>python</id>
                <phase>prepare-package</phase>
                <goals><goal>run</goal></goals>
                <configuration>
                  <target>
                    <ant dir="${basedir}/../python" antfile="single-file.xml">
                      <property name="mesh.python.file" value="${project.build.directory}/python/mesh.py"/>
                    </ant>
                    <ant dir="${basedir}/src/package" antfile="libraries.xml">
                      <property name="mesh.target" value="${project.build.directory}"/>
                    </ant>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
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
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
