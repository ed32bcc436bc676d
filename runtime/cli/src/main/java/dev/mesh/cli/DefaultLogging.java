package dev.mesh.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import dev.mesh.cli.client.PlainText;
import dev.mesh.cli.node.AuditFiles;
import dev.mesh.node.RepeatFilter;
import java.nio.charset.Charset;
import org.slf4j.Logger;

/**
 * The default logging configuration of peers started from the command line. It writes the mesh's
 * messages and the libraries' warnings to standard error. With {@code MESH_LOG_FORMAT=json} in the
 * environment, each line is a JSON object. Client commands log nothing. Users may replace this
 * configuration with their own file, like {@code config/logback.xml}.
 *
 * <p>Logback loads this class through ServiceLoader, even in applications that embed a peer. In
 * such applications, the class does nothing. The configuration is in Java, because Logback loads
 * hundreds of classes to read XML.
 */
public final class DefaultLogging extends ContextAwareBase implements Configurator {
  private static volatile boolean enabled;

  /**
   * Enables this configuration for the process. Must be called before the first logger is created.
   */
  static void enable() {
    enabled = true;
  }

  @Override
  public ExecutionStatus configure(LoggerContext loggers) {
    if (!enabled) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    Encoder<ILoggingEvent> encoder =
        "json".equals(System.getenv("MESH_LOG_FORMAT")) ? json() : text();
    encoder.setContext(loggers);
    encoder.start();
    ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
    console.setContext(loggers);
    console.setTarget("System.err");
    console.setEncoder(encoder);
    console.start();
    loggers.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(console);
    RepeatFilter repeats = new RepeatFilter();
    repeats.start();
    loggers.addTurboFilter(repeats);
    setLevels(loggers);
    AuditFiles.enable(loggers);
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  private static Encoder<ILoggingEvent> text() {
    PatternLayoutEncoder encoder =
        new PatternLayoutEncoder() {
          @Override
          public byte[] encode(ILoggingEvent event) { // a message may quote a user's text
            return PlainText.of(getLayout().doLayout(event)).getBytes(Charset.defaultCharset());
          }
        };
    encoder.setPattern("%d{HH:mm:ss.SSS} %-5level %logger{0}: %msg%n");
    return encoder;
  }

  private static Encoder<ILoggingEvent> json() {
    JsonEncoder encoder = new JsonEncoder();
    encoder.setWithFormattedMessage(true);
    encoder.setWithMessage(false);
    encoder.setWithArguments(false);
    encoder.setWithContext(false);
    encoder.setWithSequenceNumber(false);
    encoder.setWithNanoseconds(false);
    return encoder;
  }

  private static void setLevels(LoggerContext loggers) {
    loggers.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.WARN);
    loggers.getLogger("dev.mesh").setLevel(Level.INFO);
    // Unreachable peers are normal, and the mesh reports them.
    loggers.getLogger("org.apache.pekko.stream.Materializer").setLevel(Level.OFF);
    loggers.getLogger("org.apache.pekko.remote.artery").setLevel(Level.ERROR);
    // Pekko warns of late heartbeats, but the mesh has its own failure detector.
    loggers.getLogger("org.apache.pekko.remote.PhiAccrualFailureDetector").setLevel(Level.ERROR);
    // Most warnings of the MCP library are about mistakes of clients.
    loggers.getLogger("io.modelcontextprotocol").setLevel(Level.ERROR);
    loggers.getLogger("io.modelcontextprotocol.modern.server.McpServer").setLevel(Level.WARN);
    // This logger reports that a port is in use, but "mesh up" already prints that error.
    loggers.getLogger("org.apache.pekko.io.TcpListener").setLevel(Level.OFF);
    // This logger warns that there is no default plugin, which the mesh does not need.
    loggers.getLogger("org.apache.pekko.persistence.Persistence").setLevel(Level.ERROR);
  }
}
