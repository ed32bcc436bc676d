package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.HexFormat;

/**
 * The names under which tasks watch others. Watchers hear of an end in the order of their names. So
 * a task with a key has its number of acceptance behind that key, and any other task has its id.
 */
public final class WatcherNames {
  /** No id has this character. */
  private static final char NUMBER = ' ';

  private static final int DIGITS = 12;

  private WatcherNames() {}

  public static String of(TaskRow task) {
    long number = task.seat().arrival().number();
    return number == 0
        ? task.id()
        : new StringBuilder(task.id())
            .insert(
                task.id().indexOf(Serial.MARK) + 1,
                NUMBER + HexFormat.of().toHexDigits(number, DIGITS))
            .toString();
  }

  static String idOf(String name) {
    int number = name.indexOf(NUMBER);
    return number < 0 ? name : name.substring(0, number) + name.substring(number + 1 + DIGITS);
  }

  static boolean isNumbered(String name) {
    return name.indexOf(NUMBER) >= 0;
  }
}
