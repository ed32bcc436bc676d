package dev.mesh.task.usercode;

import java.util.HashMap;
import java.util.Map;
import org.slf4j.MDC;

/** The fields of SLF4J's MDC for a run or a step. Does nothing in a program without SLF4J. */
public final class LogFields {
  public static final String TASK = "mesh.task";
  public static final String KIND = "mesh.kind";
  public static final String STEP = "mesh.step";

  private static final boolean HAS_MDC = startMdc();

  /** Gives a thread its earlier fields back. */
  public interface Scope {
    void leave();
  }

  private final Map<String, String> fields;

  private LogFields(Map<String, String> fields) {
    this.fields = fields;
  }

  /**
   * Starts SLF4J on one thread, while further runs wait for this class. A thread that used the MDC
   * during that start could replace it with a stand-in, which the logs never read.
   */
  private static boolean startMdc() {
    try {
      Class.forName("org.slf4j.MDC", false, LogFields.class.getClassLoader());
      return MDC.getMDCAdapter() != null;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }

  /** Returns the fields of this thread, and some more. */
  public static LogFields presentWith(Map<String, String> more) {
    Map<String, String> present = present();
    if (present.isEmpty()) {
      return new LogFields(more);
    }
    Map<String, String> fields = new HashMap<>(present);
    fields.putAll(more);
    return new LogFields(fields);
  }

  private static Map<String, String> present() {
    Map<String, String> fields = HAS_MDC ? MDC.getCopyOfContextMap() : null;
    return fields == null ? Map.of() : fields;
  }

  /** Gives this thread these fields, and no others. */
  public Scope enter() {
    if (!HAS_MDC) {
      return () -> {};
    }
    Map<String, String> before = present();
    MDC.setContextMap(fields);
    return () -> MDC.setContextMap(before);
  }
}
