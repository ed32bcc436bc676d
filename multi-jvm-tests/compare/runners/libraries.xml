<!-- Lets Maven find the jars of the release's tests without a build of those tests. suites.py fills in the gaps. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.mesh</groupId><artifactId>mesh-parent</artifactId><version>{version}</version></parent>
  <artifactId>test-libraries</artifactId>
  <dependencies>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId></dependency>
    {dependencies}
  </dependencies>
</project>
