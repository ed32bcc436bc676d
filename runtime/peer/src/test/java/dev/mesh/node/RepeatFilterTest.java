package dev.mesh.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.junit.jupiter.api.Test;

class RepeatFilterTest {
  @Test
  void dropsOnlyWarningsAndErrorsThatRepeat() {
    LoggerContext loggers = new LoggerContext();
    loggers.addTurboFilter(new RepeatFilter());
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    Logger log = loggers.getLogger("library");
    log.addAppender(lines);
    for (int i = 0; i < 2; i++) {
      assertTrue(log.isWarnEnabled());
      log.warn("no {}", "disk");
      log.warn("no {}", "network");
      log.error("broken", new IllegalStateException());
      log.info("fine");
    }
    assertEquals(
        List.of("no disk", "no network", "broken", "fine", "fine"),
        lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
  }
}
