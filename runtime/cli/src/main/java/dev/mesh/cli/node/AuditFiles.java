package dev.mesh.cli.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy;
import ch.qos.logback.core.util.FileSize;
import dev.mesh.http.audit.Audit;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Writes the audit log of a launched peer to the folder {@code audit} in its data folder, unless
 * the peer has a Logback file of its own. The files are not compressed, because that would take
 * more processor time than writing them.
 */
public final class AuditFiles {
  private static final int KEPT_DAYS = 90;
  private static final FileSize FILE_SIZE = FileSize.valueOf("10MB");

  private static volatile Optional<LoggerContext> waiting = Optional.empty();

  private AuditFiles() {}

  /** Lets the first peer that starts in this process have the files. */
  public static void enable(LoggerContext loggers) {
    waiting = Optional.of(loggers);
  }

  /** Opens the files. The caller has locked the data folder. */
  static synchronized void openIn(Path dataFolder) {
    Path folder = dataFolder.resolve("audit");
    waiting.ifPresent(
        loggers -> {
          open(loggers.getLogger(Audit.LOGGER), folder.resolve("audit"), "200MB");
          open(loggers.getLogger(Audit.WORK), folder.resolve("work"), "50MB");
        });
    waiting = Optional.empty();
  }

  private static void open(Logger logger, Path name, String totalSize) {
    RollingFileAppender<ILoggingEvent> file = new RollingFileAppender<>();
    file.setContext(logger.getLoggerContext());
    file.setFile(name + ".log");
    file.setEncoder(new Lines());
    SizeAndTimeBasedRollingPolicy<ILoggingEvent> policy = new SizeAndTimeBasedRollingPolicy<>();
    policy.setContext(logger.getLoggerContext());
    policy.setParent(file);
    // These characters of a folder's name would be syntax in a pattern.
    policy.setFileNamePattern(
        name.toString().replace("%", "\\%").replace("(", "\\(") + "-%d.%i.log");
    policy.setMaxFileSize(FILE_SIZE);
    policy.setMaxHistory(KEPT_DAYS);
    policy.setTotalSizeCap(FileSize.valueOf(totalSize));
    policy.start();
    file.setRollingPolicy(policy);
    file.start();
    logger.addAppender(file);
    logger.setAdditive(false);
    logger.setLevel(Level.DEBUG);
  }

  /** Writes each message as a line, without the cost of a pattern. */
  private static final class Lines extends EncoderBase<ILoggingEvent> {
    @Override
    public byte[] headerBytes() {
      return new byte[0];
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
      return (event.getMessage() + "\n").getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public byte[] footerBytes() {
      return new byte[0];
    }
  }
}
