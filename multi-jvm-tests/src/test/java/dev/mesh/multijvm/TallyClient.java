package dev.mesh.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.multijvm.support.Application;
import java.util.BitSet;

/**
 * A client that proposes one command after another at one process, even while the process is down,
 * and records the outcome of each. Thread-safe.
 */
final class TallyClient {
  private final String name;
  private final Application tally;
  private final BitSet done = new BitSet();
  private final BitSet refused = new BitSet();
  private int next;

  TallyClient(String name, Application tally) {
    this.name = name;
    this.tally = tally;
  }

  String name() {
    return name;
  }

  /** Proposes the next command, and waits for its outcome. */
  synchronized void propose() {
    int number = next++;
    String outcome = tally.post("/commands/" + name + "/" + number).orElse("unknown");
    if (outcome.equals("done")) {
      done.set(number);
    } else if (outcome.equals("refused")) {
      refused.set(number);
    }
  }

  /** Returns the number of acknowledged commands. */
  synchronized int acknowledged() {
    return done.cardinality();
  }

  /**
   * Checks that acknowledged commands were applied once, refused ones never, and others at most
   * once.
   *
   * @param counts one digit for each command: how often it was applied. Digits for the last
   *     commands may be missing if none of them was applied
   */
  synchronized void check(String counts) {
    assertTrue(
        counts.length() <= next,
        () -> name + " has sent only " + next + " commands, but these were applied: " + counts);
    for (int number = 0; number < next; number++) {
      int applied = number < counts.length() ? counts.charAt(number) - '0' : 0;
      int least = done.get(number) ? 1 : 0;
      int most = refused.get(number) ? 0 : 1;
      assertEquals(
          Math.max(least, Math.min(most, applied)),
          applied,
          "applications of command " + number + " of " + name);
    }
  }
}
