package dev.mesh.testkit.workflow;

import java.lang.System.Logger.Level;
import org.slf4j.LoggerFactory;

/** Logs the kit's warnings with SLF4J, or with the JDK's logger if the application lacks SLF4J. */
final class KitLog {
  private static final String NAME = WorkflowKit.class.getName();
  private static final boolean HAS_SLF4J =
      KitLog.class.getClassLoader().getResource("org/slf4j/LoggerFactory.class") != null;

  private KitLog() {}

  static void warn(String message) {
    warn(message, null);
  }

  /** Logs a warning, with the stack of {@code thrown} unless that is null. */
  static void warn(String message, Throwable thrown) {
    if (HAS_SLF4J) {
      LoggerFactory.getLogger(NAME).warn(message, thrown);
    } else {
      System.getLogger(NAME).log(Level.WARNING, message, thrown);
    }
  }
}
