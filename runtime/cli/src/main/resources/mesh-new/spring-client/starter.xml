    <dependency>
      <groupId>dev.mesh</groupId>
      <artifactId>mesh-client-spring-boot-starter</artifactId>
      <version>${mesh.version}</version>
    </dependency>
