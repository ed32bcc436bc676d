package dev.mesh.testkit.mail;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * The program of a {@link Clerk}.
 *
 * @param kept the bookings from before the latest {@code continueAsNew}
 */
public record Shift(List<Chore> chores, List<String> kept) {
  static final String REQUEST = "ask";
  static final List<String> NAMES = List.of("a", "b", REQUEST);

  public enum Verb {
    NOTHING,
    FILE,
    SLEEP,
    BOOK,
    STOP_STEP,
    REFUSED_STEP,
    COURIER,
    CANCEL_COURIER,
    MARK,
    CLOSE,
    TAKE_WITHIN,
    FIRST,
    // Listeners draw only the verbs above, and FAIL.
    TAKE,
    ALL,
    LISTEN,
    UNTIL,
    UNTIL_WITHIN,
    UNWIND,
    CONTINUE,
    FAIL
  }

  /**
   * One statement.
   *
   * @param name that of a signal
   * @param size 0 to 3, for ticks and variants
   * @param body the chores of a listener, or those after a cancel of this chore
   */
  public record Chore(Verb verb, String name, int size, boolean isShielded, List<Chore> body) {
    @Override
    public String toString() {
      return "%s%s %s %d%s"
          .formatted(verb, isShielded ? "!" : "", name, size, body.isEmpty() ? "" : body);
    }
  }

  public static Shift draw(SplittableRandom random) {
    return new Shift(chores(random, 1 + random.nextInt(12), false), List.of());
  }

  private static List<Chore> chores(SplittableRandom random, int count, boolean isInner) {
    return Stream.generate(() -> chore(random, isInner)).limit(count).toList();
  }

  private static Chore chore(SplittableRandom random, boolean isInner) {
    List<Verb> favourites =
        List.of(Verb.LISTEN, Verb.LISTEN, Verb.TAKE, Verb.UNTIL_WITHIN, Verb.CONTINUE);
    List<Verb> all = List.of(Verb.values());
    Verb verb = all.get(random.nextInt(all.indexOf(isInner ? Verb.TAKE : Verb.FAIL)));
    if (random.nextInt(30) == 0) {
      verb = Verb.FAIL;
    } else if (!isInner && random.nextInt(5) < 2) {
      verb = favourites.get(random.nextInt(favourites.size()));
    }
    boolean needsCancel = List.of(Verb.TAKE, Verb.ALL, Verb.UNTIL).contains(verb);
    return new Chore(
        verb,
        NAMES.get(random.nextInt(NAMES.size())),
        random.nextInt(4),
        !needsCancel && random.nextInt(6) == 0,
        chores(random, isInner ? 0 : random.nextInt(3), true));
  }
}
