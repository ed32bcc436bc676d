package dev.mesh.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import dev.mesh.libraries.RepeatedWarnings;
import java.util.Optional;
import org.slf4j.Marker;
import org.slf4j.helpers.FormattingTuple;
import org.slf4j.helpers.MessageFormatter;

/**
 * Applies {@link RepeatedWarnings} to all warnings and errors of a launched peer, also to those of
 * Pekko and Netty. A file for Logback names this class as a {@code turboFilter}.
 */
public final class RepeatFilter extends TurboFilter {
  private final RepeatedWarnings warnings = new RepeatedWarnings();

  @Override
  public FilterReply decide(
      Marker marker, Logger log, Level level, String format, Object[] values, Throwable cause) {
    // Logback also calls this method for isWarnEnabled(), and before it compares the levels.
    if (format == null
        || !level.isGreaterOrEqual(Level.WARN)
        || !level.isGreaterOrEqual(log.getEffectiveLevel())) {
      return FilterReply.NEUTRAL;
    }
    FormattingTuple message = MessageFormatter.arrayFormat(format, values);
    Optional<String> line = warnings.admit(message.getMessage());
    if (line.equals(Optional.of(message.getMessage()))) {
      return FilterReply.NEUTRAL;
    }
    Throwable failure = cause == null ? message.getThrowable() : cause;
    int number = Level.toLocationAwareLoggerInteger(level);
    line.ifPresent(counted -> log.log(marker, Logger.FQCN, number, counted, null, failure));
    return FilterReply.DENY;
  }
}
