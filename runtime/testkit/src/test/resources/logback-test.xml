<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{24} - %msg%n%ex{12}</pattern>
    </encoder>
  </appender>
  <!-- The simulations fail thousands of steps on purpose. -->
  <logger name="dev.mesh.testkit.workflow.WorkflowKit" level="ERROR"/>
  <root level="INFO">
    <appender-ref ref="OUT"/>
  </root>
</configuration>
