<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>package</id>
  <formats><format>tar.gz</format></formats>
  <files>
    <file><source>${mesh.cli}/../bin/mesh</source><outputDirectory>bin</outputDirectory><fileMode>0755</fileMode></file>
    <!-- Users' scripts start the program by this name. Its manifest names the jars in lib. -->
    <file><source>${mesh.cli}/target/mesh-cli-${project.version}.jar</source><destName>mesh-runtime-${project.version}.jar</destName></file>
    <file><source>${mesh.cli}/target/python/mesh.py</source><outputDirectory>python</outputDirectory></file>
    <file><source>${mesh.cli}/../../LICENSE</source></file>
    <!-- With the other jars, mesh new makes a Maven repository of these. -->
    <file><source>${mesh.cli}/../../pom.xml</source><outputDirectory>java</outputDirectory><destName>mesh-parent.pom</destName></file>
    <file><source>${project.build.directory}/whole/mesh-testkit-${project.version}.jar</source><outputDirectory>java</outputDirectory></file>
    <file><source>${mesh.cli}/../testkit/target/mesh-workflow-testkit-${project.version}.jar</source><outputDirectory>java</outputDirectory></file>
    <file><source>${mesh.cli}/../langchain4j/target/mesh-langchain4j-${project.version}.jar</source><outputDirectory>java</outputDirectory></file>
    <file><source>${mesh.cli}/../spring/target/mesh-spring-${project.version}.jar</source><outputDirectory>java</outputDirectory></file>
    <file><source>${project.build.directory}/whole/mesh-spring-boot-starter-${project.version}.jar</source><outputDirectory>java</outputDirectory></file>
    <file><source>${mesh.cli}/../spring/client/target/mesh-client-spring-boot-starter-${project.version}.jar</source><outputDirectory>java</outputDirectory></file>
  </files>
  <fileSets>
    <fileSet><directory>${mesh.cli}/target</directory><outputDirectory>.</outputDirectory><includes><include>sbom.json</include></includes></fileSet>
    <fileSet><directory>${mesh.cli}/../../config</directory><outputDirectory>config</outputDirectory></fileSet>
    <fileSet><directory>${mesh.cli}/../docs</directory><outputDirectory>docs</outputDirectory></fileSet>
    <fileSet><directory>${mesh.cli}/../examples</directory><outputDirectory>examples</outputDirectory><excludes><exclude>**/__pycache__/**</exclude></excludes></fileSet>
    <fileSet>
      <directory>${mesh.cli}/../python</directory><outputDirectory>python</outputDirectory>
      <includes><include>pyproject.toml</include><include>LICENSE</include><include>README.md</include><include>mesh/**/*.py</include><include>mesh/py.typed</include></includes>
    </fileSet>
    <fileSet>
      <directory>${mesh.cli}/../typescript</directory><outputDirectory>typescript</outputDirectory>
      <includes><include>package.json</include><include>tsconfig.json</include><include>LICENSE</include><include>README.md</include><include>src/**</include></includes>
    </fileSet>
    <fileSet><directory>${mesh.cli}/target/dist</directory><outputDirectory>dist</outputDirectory></fileSet>
    <fileSet><directory>${mesh.cli}/target/reports/apidocs</directory><outputDirectory>javadoc</outputDirectory></fileSet>
    <fileSet><directory>${mesh.cli}/src/package/completions</directory><outputDirectory>completions</outputDirectory></fileSet>
    <fileSet><directory>${mesh.cli}/target/lib</directory><outputDirectory>lib</outputDirectory></fileSet>
  </fileSets>
</assembly>
