<!-- Writes the log of a peer to a file, and only warnings to standard error. A new file begins each day
     and at 50 MB. Files are deleted after two weeks, or when they have 1 GB together. To use it, start
     the peer with these environment variables:
       MESH_LOG_DIR=/var/log/mesh MESH_JAVA_OPTS=-Dlogback.configurationFile=config/logback.xml -->
<configuration scan="true" scanPeriod="30 seconds">
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <!-- Logs a warning that repeats once a minute, with a count. -->
  <turboFilter class="dev.mesh.node.RepeatFilter"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <filter class="ch.qos.logback.classic.filter.ThresholdFilter">
      <level>WARN</level>
    </filter>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0}: %msg%n</pattern>
    </encoder>
  </appender>
  <appender name="file" class="ch.qos.logback.core.rolling.RollingFileAppender">
    <file>${MESH_LOG_DIR:-.}/mesh.log</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy">
      <fileNamePattern>${MESH_LOG_DIR:-.}/mesh-%d{yyyy-MM-dd}.%i.log.gz</fileNamePattern>
      <maxFileSize>50MB</maxFileSize>
      <maxHistory>14</maxHistory>
      <totalSizeCap>1GB</totalSizeCap>
    </rollingPolicy>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger: %msg%n</pattern>
    </encoder>
  </appender>
  <appender name="audit" class="ch.qos.logback.core.rolling.RollingFileAppender">
    <file>${MESH_LOG_DIR:-.}/audit.log</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy">
      <fileNamePattern>${MESH_LOG_DIR:-.}/audit-%d.%i.log</fileNamePattern>
      <maxFileSize>50MB</maxFileSize>
      <maxHistory>90</maxHistory>
      <totalSizeCap>1GB</totalSizeCap>
    </rollingPolicy>
    <encoder><pattern>%msg%n</pattern></encoder>
  </appender>
  <appender name="work" class="ch.qos.logback.core.rolling.RollingFileAppender">
    <file>${MESH_LOG_DIR:-.}/work.log</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy">
      <fileNamePattern>${MESH_LOG_DIR:-.}/work-%d.%i.log</fileNamePattern>
      <maxFileSize>50MB</maxFileSize>
      <maxHistory>90</maxHistory>
      <totalSizeCap>200MB</totalSizeCap>
    </rollingPolicy>
    <encoder><pattern>%msg%n</pattern></encoder>
  </appender>
  <!-- The audit log. The many claims and reports of workers have a file of their own. -->
  <logger name="dev.mesh.audit" level="INFO" additivity="false"><appender-ref ref="audit"/></logger>
  <logger name="dev.mesh.audit.work" level="DEBUG" additivity="false"><appender-ref ref="work"/></logger>
  <!-- Set this to DEBUG to see what the protocols do. -->
  <logger name="dev.mesh" level="INFO"/>
  <!-- These libraries would repeat what the mesh reports itself. -->
  <logger name="org.apache.pekko.stream.Materializer" level="OFF"/>
  <logger name="org.apache.pekko.remote.artery" level="ERROR"/>
  <logger name="org.apache.pekko.remote.PhiAccrualFailureDetector" level="ERROR"/>
  <logger name="org.apache.pekko.io.TcpListener" level="OFF"/>
  <logger name="org.apache.pekko.persistence.Persistence" level="ERROR"/>
  <logger name="org.apache.pekko.cluster.sharding" level="WARN"/>
  <logger name="org.apache.pekko.cluster.singleton" level="WARN"/>
  <logger name="io.modelcontextprotocol" level="ERROR"/>
  <logger name="io.modelcontextprotocol.modern.server.McpServer" level="WARN"/>
  <root level="INFO">
    <appender-ref ref="stderr"/>
    <appender-ref ref="file"/>
  </root>
</configuration>
