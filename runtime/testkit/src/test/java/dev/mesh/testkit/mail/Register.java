package dev.mesh.testkit.mail;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The oracle: it compares the senders' experience with the effects of steps, and uses no class of
 * the mesh.
 */
public final class Register {
  /** A value with this bit does not fit the type of the first deploy. */
  static final long MISFIT = 1L << 40;

  private static final int NEVER = Integer.MAX_VALUE;

  /** A letter as the handler has got it. */
  record Receipt(long value, String name, String sender) {}

  /** Its times are lines of the journal. */
  static final class Letter {
    final long value;
    final String name;
    private int sentAt;
    private int acknowledgedAt = NEVER;
    private int leastCopies;
    private int mostCopies = 1;
    private Optional<String> answer = Optional.empty();

    private Letter(long value, String name) {
      this.value = value;
      this.name = name;
    }

    boolean isAcknowledged() {
      return acknowledgedAt != NEVER;
    }

    @Override
    public String toString() {
      return name + value;
    }
  }

  public boolean hasLostRun;

  final List<Letter> letters = new ArrayList<>();
  final Set<String> booked = new TreeSet<>();
  final Set<String> kept = new TreeSet<>();

  /** The names of the listeners that have failed. */
  final List<String> failedListeners = new ArrayList<>();

  /** The names that can wake the handler's latest wait without a time-out. */
  Set<String> awaited = Set.of();

  /** Whether that wait needs a letter of each of two names. */
  boolean isInAll;

  private final List<Letter> filed = new ArrayList<>();
  private final Map<String, String> trails = new HashMap<>();
  private final Set<String> filedPlaces = new HashSet<>();
  private final List<String> journal = new ArrayList<>();
  private final List<String> breaches = new ArrayList<>();

  static String senderOf(long value) {
    return "user" + value;
  }

  static boolean isWelcome(long request) {
    return request % 3 != 0;
  }

  public void log(String line) {
    journal.add(line);
  }

  /** Only notes a breach, because a handler could swallow an exception. */
  public void require(boolean holds, String breach, Object subject) {
    if (!holds) {
      breaches.add(breach + ": " + subject);
      log("BREACH " + breach);
    }
  }

  public boolean isOfLostTry(String warning) {
    return hasLostRun && warning.contains("has not told its outcome");
  }

  public List<String> breaches() {
    return breaches;
  }

  Letter write(String name, boolean fits) {
    Letter letter = new Letter(letters.size() + (fits ? 0 : MISFIT), name);
    letter.sentAt = journal.size();
    letters.add(letter);
    return letter;
  }

  Letter letter(long value) {
    return letters.get((int) (value % MISFIT));
  }

  void sent(Letter letter, boolean isAcknowledged) {
    letter.acknowledgedAt = isAcknowledged ? journal.size() : NEVER;
    letter.leastCopies = isAcknowledged ? 1 : 0;
    letter.mostCopies = letter.leastCopies;
    log((isAcknowledged ? "SENT " : "BOUNCED ") + letter);
  }

  /** Notes that an unread letter has gone to the end of a queue. */
  void queuedAgain(Letter letter) {
    letter.sentAt = journal.size();
    letter.acknowledgedAt = letter.isAcknowledged() ? journal.size() : NEVER;
    letter.answer = Optional.empty();
    log("AGAIN " + letter);
  }

  /**
   * Files the new ones among all receipts of a handler.
   *
   * @param handler differs for each next task, and after {@code continueAsNew}
   * @param key the step's idempotency key
   * @param trail all that the handler has seen
   */
  void file(String handler, String key, String trail, List<Receipt> receipts) {
    require(trails.computeIfAbsent(key, any -> trail).equals(trail), "two tries differ", trail);
    for (int place = 0; place < receipts.size(); place++) {
      Receipt it = receipts.get(place);
      if (filedPlaces.add(handler + " " + place + it)) {
        Letter letter = letter(it.value());
        require(
            it.equals(new Receipt(letter.value, letter.name, senderOf(letter.value))),
            "a letter has another sender or name",
            it);
        require(!filed.contains(letter), "a letter has two effects", letter);
        filed.add(letter);
        log("FILED " + letter);
      }
    }
  }

  void answered(Letter request, String answer) {
    if (request.answer.isEmpty()) {
      request.answer = Optional.of(answer);
      log("ANSWER %s to %s".formatted(answer, request));
    }
    require(
        request.answer.orElseThrow().equals(answer),
        "an answer has changed",
        request + " " + answer);
  }

  /** Checks the end, given the letters that the tasks list as unread. */
  void audit(List<Letter> unread) {
    for (Letter it : letters) {
      int copies = Collections.frequency(filed, it) + Collections.frequency(unread, it);
      require(copies >= it.leastCopies, "a letter is lost", it);
      require(copies <= it.mostCopies, "a letter is there too often", it);
      if (it.isAcknowledged() && it.name.equals(Shift.REQUEST)) {
        String own = (isWelcome(it.value) ? "reply " : "rejected ") + it.value;
        List<String> allowed = filed.contains(it) ? List.of(own) : List.of("none", "aside");
        require(
            it.answer.filter(allowed::contains).isPresent(),
            "a request has not ended rightly",
            it + " " + it.answer);
      }
    }
    for (int i = 0; i < filed.size(); i++) {
      Letter first = filed.get(i);
      for (Letter later : filed.subList(i + 1, filed.size())) {
        require(
            !later.name.equals(first.name) || later.acknowledgedAt >= first.sentAt,
            "a letter has overtaken another",
            List.of(first, later));
      }
    }
    require(booked.equals(kept), "the bookings do not balance", booked + " " + kept);
  }

  @Override
  public String toString() {
    return String.join("\n", journal);
  }

  public boolean isEarned(String warning) {
    return isOfLostTry(warning)
        || failedListeners.stream()
            .anyMatch(it -> warning.startsWith("a listener of '" + it + "'"));
  }
}
