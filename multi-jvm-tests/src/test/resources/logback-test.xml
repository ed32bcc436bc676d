<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{24} - %msg%n%ex{12}</pattern>
    </encoder>
  </appender>
  <!-- The test conductor uses Netty, which logs a lot. -->
  <logger name="io.netty" level="WARN"/>
  <logger name="org.apache.pekko.remote.testconductor" level="WARN"/>
  <!-- Elections explain most failures. -->
  <logger name="dev.mesh.groups.RaftReplica" level="DEBUG"/>
  <!-- The tests of the recipes fail steps on purpose. -->
  <logger name="dev.mesh.testkit.workflow.WorkflowKit" level="ERROR"/>
  <root level="INFO">
    <appender-ref ref="OUT"/>
  </root>
</configuration>
