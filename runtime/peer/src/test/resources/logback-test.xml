<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stdout" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0}: %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.pekko.io.TcpListener" level="OFF"/>
  <logger name="org.apache.pekko.stream.Materializer" level="OFF"/>
  <logger name="org.apache.pekko.remote.artery" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="stdout"/>
  </root>
</configuration>
