package dev.mesh.protocols.tasks.spec;

/**
 * One of the ledgers of a mesh.
 *
 * @param number the number of this ledger, from 0
 * @param count how many ledgers the mesh has, at most {@value #MAX_COUNT}
 */
public record LedgerId(int number, int count) {
  public static final int MAX_COUNT = 64;

  /** The ledger of a mesh that has only one. */
  public static final LedgerId ONLY = new LedgerId(0, 1);

  public LedgerId {
    if (number < 0 || number >= count || count > MAX_COUNT) {
      throw new IllegalArgumentException("there is no ledger %s of %s".formatted(number, count));
    }
  }

  /**
   * Returns the number of the ledger that keeps a task. Only the id up to its first colon or {@link
   * Serial#MARK} counts, so a task shares its ledger with its children and its key. Stored tasks
   * depend on this function.
   */
  public static int numberOf(String id, int count) {
    if (count == 1) {
      return 0;
    }
    int end = 0;
    while (end < id.length() && id.charAt(end) != ':' && id.charAt(end) != Serial.MARK) {
      end++;
    }
    return Math.floorMod(IdHash.of(id.substring(0, end)).low(), count);
  }

  /** Returns whether this ledger keeps the task with this id. */
  public boolean keeps(String id) {
    return numberOf(id, count) == number;
  }

  /** Returns the number of the ledger that keeps a task. */
  public int homeOf(String id) {
    return numberOf(id, count);
  }

  /** Returns the number of the ledger that counts the permits of a limit. */
  public int homeOf(Limit limit) {
    return count == 1 ? 0 : Math.floorMod(IdHash.of(limit.key()).low(), count);
  }
}
