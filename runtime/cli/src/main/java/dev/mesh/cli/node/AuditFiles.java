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
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/**
 * Writes the audit log of a launched peer to the folder {@code audit} in its data folder, unless
 * the peer has a Logback file of its own. The files are not compressed, because that would take
 * more processor time than writing them.
 */
public final class AuditFiles {
  private static final int KEPT_DAYS = 90;
  private static final FileSize FILE_SIZE = FileSize.valueOf("10MB");

  private static final long FLUSH_MILLIS = 100;
  private static final List<BufferedFile> OPEN = new CopyOnWriteArrayList<>();

  private static volatile Optional<LoggerContext> waiting = Optional.empty();

  private AuditFiles() {}

  /** Lets the first peer that starts in this process have the files. */
  public static void enable(LoggerContext loggers) {
    waiting = Optional.of(loggers);
  }

  /** Opens the files. The caller has locked the data folder. */
  static synchronized void openIn(Path dataFolder) {
    Path folder = dataFolder.resolve("audit");
    waiting.ifPresent(loggers -> {
      open(loggers.getLogger(Audit.LOGGER), folder.resolve("audit"), "200MB");
      open(loggers.getLogger(Audit.WORK), folder.resolve("work"), "50MB");
    });
    waiting = Optional.empty();
  }

  /** Writes the lines that still wait. */
  static void flush() {
    OPEN.forEach(BufferedFile::flush);
  }

  private static void open(Logger logger, Path name, String totalSize) {
    BufferedFile file = new BufferedFile();
    file.setContext(logger.getLoggerContext());
    file.setImmediateFlush(false);
    file.setBufferSize(FileSize.valueOf("64KB"));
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
    if (!file.isStarted()) {
      LoggerFactory.getLogger(AuditFiles.class)
          .error(
              "The audit log {} cannot be opened; check the folder, and restart the peer",
              file.getFile());
    }
    OPEN.add(file);
    logger.addAppender(file);
    logger.setAdditive(false);
    logger.setLevel(Level.DEBUG);
  }

  /** Gathers the lines of a moment, because each write competes with the store's syncs. */
  private static final class BufferedFile extends RollingFileAppender<ILoggingEvent> {
    private final AtomicBoolean isFlushDue = new AtomicBoolean();

    @Override
    protected void subAppend(ILoggingEvent event) {
      super.subAppend(event);
      if (isFlushDue.compareAndSet(false, true)) {
        var _ =
            context
                .getScheduledExecutorService()
                .schedule(this::flush, FLUSH_MILLIS, TimeUnit.MILLISECONDS);
      }
    }

    void flush() {
      isFlushDue.set(false);
      streamWriteLock.lock();
      try {
        if (getOutputStream() != null) { // a file that could not be opened has none
          getOutputStream().flush();
        }
      } catch (IOException e) {
        addError("cannot write " + getFile(), e);
      } finally {
        streamWriteLock.unlock();
      }
    }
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
