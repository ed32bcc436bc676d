package dev.mesh.release05;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.Task;
import dev.mesh.task.replay.flow.CallNaming;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.steps.Step;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells the calls of one name apart by their {@link Fingerprint}s, so that each gets its own
 * outcome in any order. Used by one thread at a time.
 *
 * <p>The note has a line for each name, with a word for each of its uses: the fingerprints of the
 * calls from which its outcome may have come. A use is <i>loose</i> once a call with another
 * fingerprint has taken it: its arguments differ between runs, so only its place counts.
 *
 * <p>A sign of a swap may also come from a loop that picks one of a few hosts. A true swap does
 * harm only in a loop that has calls left to make, so a <i>suspect</i> run stops at such a call.
 * The uses of a finished loop never become loose, so any order of the same calls still matches.
 *
 * <p>Each wait for a child brings a replay, in which such a loop picks other hosts. So calls with
 * that wait between them keep their order once their arguments have differed. That does not hold if
 * a child's own arguments differ, as they do when a list has changed its order.
 */
public final class Namesakes implements CallNaming {
  private static final String FIRM = "=";
  private static final String LOOSE = "*";

  /** The note has a line for this name once any run has met a child out of its place. */
  private static final String MOVED = "mesh.moved:";

  /** The uses of one name in this run, counted from 0. */
  private static final class Uses {
    final BitSet taken = new BitSet();

    /** The fingerprints whose outcomes calls with other fingerprints have got. */
    final Set<String> displaced = new HashSet<>();

    /** The words of the uses that become loose if the name gets another outcome. */
    final Map<Integer, String> doubtful = new HashMap<>();

    /** The number of the run's waits at the latest call. */
    int waits;

    /** The number of the run's waits for children at the latest call. */
    int childWaits;

    /** The uses before this one are loose. */
    int loosened;
  }

  private final RunHistory history;
  private final RunHost host;
  private final RunEnd end;
  private final Supplier<HandlerRules> rules;
  private final RunWarnings warnings;

  /** The thread of the latest call, by its name and fingerprint. */
  private final Map<String, Thread> threads = new HashMap<>();

  private final Map<String, Uses> byName = new HashMap<>();
  private final Map<String, List<String>> noted = new LinkedHashMap<>();
  private Optional<String> suspect = Optional.empty();
  private int waits;
  private int childWaits;
  private int noteBytes;
  private boolean isChanged;

  /** Whether the note is from a kind that was not strict, and has become exact since. */
  private boolean wasLenient;

  /** Whether a child has had other arguments or another place than in an earlier run. */
  private boolean hasOtherChild;

  public Namesakes(
      RunHistory history,
      RunHost host,
      RunEnd end,
      Supplier<HandlerRules> rules,
      RunWarnings warnings) {
    this.history = history;
    this.host = host;
    this.end = end;
    this.rules = rules;
    this.warnings = warnings;
  }

  @Override
  public void load() {
    Bytes note = history.find(EntryKind.CALLS).map(RunHistory.Entry::value).orElse(Bytes.EMPTY);
    for (String line : note.asUtf8().lines().toList()) {
      List<String> words = List.of(line.split(" ", -1));
      List<String> uses = words.subList(1, words.size());
      if (!uses.isEmpty()
          && uses.stream().allMatch(it -> it.startsWith(FIRM) || it.startsWith(LOOSE))) {
        noted.put(words.get(0), new ArrayList<>(uses));
        noteBytes += Bytes.utf8(line).length() + 1;
        wasLenient |= rules.get().mayHaveBegunLeniently() && isOfSequence(uses);
      }
    }
  }

  /**
   * Returns whether waits have made all uses loose. A strict kind also has loose uses, but its last
   * one is firm unless two calls share it.
   */
  private static boolean isOfSequence(List<String> uses) {
    return uses.size() > 1
        && uses.stream().allMatch(it -> it.startsWith(LOOSE))
        && !uses.get(uses.size() - 1).contains(",");
  }

  @Override
  public void countWait() {
    waits++;
    suspect = Optional.empty();
  }

  @Override
  public void countChildWait() {
    if (!hasOtherChild && !noted.containsKey(MOVED)) {
      childWaits++;
      suspect = Optional.empty();
    }
  }

  int waits() {
    return waits;
  }

  @Override
  public String entryOfStep(String first, Step<?> step, Set<String> used) {
    String entry =
        !step.isAtMostOnce() && rules.get().followsRelease04(host)
            ? takeNext(first)
            : match(first, Fingerprint.ofCaptures(step.code()), step.isAtMostOnce());
    return free(entry, used);
  }

  @Override
  public String entryOfChild(String first, Task child, Set<String> used) {
    String entry =
        rules.get().followsRelease04(host)
            ? takeNext(first)
            : match(first, fingerprintOf(child), false);
    return free(entry, used);
  }

  @Override
  public String entryOfWait(String first, Set<String> used) {
    String entry =
        rules.get().followsRelease04(host)
            ? takeNext(first)
            : match(first, Fingerprint.NONE, false);
    return free(entry, used);
  }

  @Override
  public void checkDraw(String call) {
    checkThread(call, Fingerprint.NONE);
  }

  private static String fingerprintOf(Task child) {
    String key = child.metadata().turns().key().orElse("");
    return Fingerprint.ofTask(child.kind() + " " + key, child.payload().toArray());
  }

  private String match(String name, String print, boolean isAtMostOnce) {
    checkThread(name, print);

    return take(name, print, isAtMostOnce || (rules.get().isStrict() && !wasLenient));
  }

  /** Steps aside where the handler's own name {@code NAME.2} meets the second use of a name. */
  private String free(String entry, Set<String> used) {
    return used.contains(entry) ? free(take(entry, Fingerprint.NONE, true), used) : entry;
  }

  /**
   * Deals with calls that only their order tells apart, if they come from several threads. A
   * parallel stream works on its caller's thread and on those of a pool. Other threads may well
   * take turns.
   */
  private void checkThread(String name, String print) {
    Thread present = Thread.currentThread();
    Thread before = threads.put(name + " " + print, present);
    if (before == null || before.equals(present)) {
      return;
    }
    String why =
        "the handler calls '%s' on several threads, so a later run may swap the results of these calls; give each call a name of its own, or make all calls on one thread"
            .formatted(name);
    if ((before instanceof ForkJoinWorkerThread) != (present instanceof ForkJoinWorkerThread)
        || (rules.get().isStrict() && !rules.get().mayHaveBegunLeniently())) {
      throw end.refuse(why);
    }
    warnings.add(why);
  }

  /**
   * Returns the entry of the use that a call takes: {@code NAME}, {@code NAME.2} and so on.
   *
   * @param isExact false lets calls with a wait between them keep their order, as those of a loop
   *     must that polls one of a few hosts
   */
  private String take(String name, String print, boolean isExact) {
    Uses uses = byName.computeIfAbsent(name, any -> new Uses());
    boolean isInSequence =
        !isExact
            && !uses.taken.isEmpty()
            && (uses.waits != waits
                || (uses.childWaits != childWaits
                    && (!uses.displaced.isEmpty() || hasLooseUse(name))));
    uses.waits = waits;
    uses.childWaits = childWaits;
    int next = uses.taken.nextClearBit(0);
    if (isInSequence) {
      uses.displaced.clear();
    }
    int use = isInSequence ? next : find(name, print, uses).orElse(next);
    judge(name, use, print, uses, isExact);
    if ((use != next || !uses.displaced.isEmpty()) && EntryKind.of(name).isChild()) {
      hasOtherChild = true;
      note(MOVED, 0, LOOSE);
    }
    uses.taken.set(use);
    for (; isInSequence && uses.loosened <= use; uses.loosened++) {
      List<String> owners = ownersOf(name, uses.loosened);
      if (!owners.isEmpty()) {
        note(name, uses.loosened, LOOSE + String.join(",", owners));
      }
    }
    return entryOf(name, use);
  }

  /** Returns the entry of the next use, whatever the note says. */
  private String takeNext(String name) {
    BitSet taken = byName.computeIfAbsent(name, any -> new Uses()).taken;
    int use = taken.nextClearBit(0);
    taken.set(use);
    return entryOf(name, use);
  }

  /** Notes a call at its use, or stops the run if it shows that calls have swapped outcomes. */
  private void judge(String name, int use, String print, Uses uses, boolean isExact) {
    String entry = entryOf(name, use);
    boolean isTraced = history.hasTraceOf(entry);
    boolean isOpen = !history.isSettled(entry) && !history.has(EntryKind.START.entry(entry));
    List<String> owners = isTraced ? ownersOf(name, use) : List.of();
    boolean differs = !owners.stream().allMatch(print::equals);
    boolean isMatch = !owners.isEmpty() && !differs;
    boolean showsSwap =
        (!isMatch && uses.displaced.contains(print)) || (differs && uses.taken.length() > use);
    suspect = showsSwap ? Optional.of(name) : suspect;
    if ((showsSwap && (isExact || hasLooseUse(name)))
        || (suspect.isPresent() && isOpen && (showsSwap || use > 0))) {
      throw end.wrongVersion(
          "the handler makes the calls named '%s' in another order than an earlier run, and with other arguments, so that one would get the result of another; give each call a name of its own, or let a step return the list that decides their order"
              .formatted(suspect.orElseThrow()));
    } else if (differs) {

      owners.stream().filter(it -> !it.equals(print)).forEach(uses.displaced::add);
      // The outcome of an unfinished step may yet come from this call.
      boolean joins = isOpen && !owners.contains(print);
      uses.doubtful.put(use, LOOSE + String.join(",", owners) + (joins ? "," + print : ""));
      if (joins) {
        loosen(name, uses);
      }
    } else if (!isTraced) {
      loosen(name, uses);
      note(name, use, FIRM + print);
    }
  }

  private void loosen(String name, Uses uses) {
    uses.doubtful.forEach((use, word) -> note(name, use, word));
    uses.doubtful.clear();
  }

  private boolean hasLooseUse(String name) {
    return noted.getOrDefault(name, List.of()).stream().anyMatch(it -> it.startsWith(LOOSE));
  }

  private String wordOf(String name, int use) {
    List<String> words = noted.getOrDefault(name, List.of());
    return use < words.size() ? words.get(use) : FIRM;
  }

  private List<String> ownersOf(String name, int use) {
    String word = wordOf(name, use);
    return Stream.of(word.substring(1).split(",", -1)).filter(it -> !it.isEmpty()).toList();
  }

  /** Returns a later use that an earlier run has made with this fingerprint. */
  private Optional<Integer> find(String name, String print, Uses uses) {
    int next = uses.taken.nextClearBit(0);
    String wanted = FIRM + print;
    // A call that was given up has no trace, and keeps its place all the same.
    if (print.isEmpty()
        || wordOf(name, next).equals(wanted)
        || wordOf(name, next).startsWith(LOOSE)) {
      return Optional.empty();
    }
    int count = noted.getOrDefault(name, List.of()).size();
    for (int use = next; use < count; use = uses.taken.nextClearBit(use + 1)) {
      if (wordOf(name, use).equals(wanted) && history.hasTraceOf(entryOf(name, use))) {
        return Optional.of(use);
      }
    }
    return Optional.empty();
  }

  private static String entryOf(String name, int use) {
    return use == 0 ? name : name + "." + (use + 1);
  }

  /** Sets the word of a use, if the note has room. */
  private void note(String name, int use, String word) {
    List<String> words = noted.getOrDefault(name, List.of());
    String old = wordOf(name, use);
    int growth =
        (words.isEmpty() ? name.length() + 1 : 0)
            + Math.max(0, use + 1 - words.size()) * (1 + FIRM.length())
            + word.length()
            - old.length();
    if (!word.equals(old) && noteBytes + growth <= EntryKind.CALLS.maxNoteBytes()) {
      List<String> own = noted.computeIfAbsent(name, any -> new ArrayList<>());
      while (own.size() <= use) {
        own.add(FIRM);
      }
      own.set(use, word);
      noteBytes += growth;
      isChanged = true;
    }
  }

  @Override
  public Optional<Bytes> takeNote() {
    if (!isChanged || !Behaviour.FINGERPRINTS.isAt(host.level())) {
      return Optional.empty();
    }
    isChanged = false;
    return Optional.of(
        Bytes.utf8(
            noted.entrySet().stream()
                .map(it -> it.getKey() + " " + String.join(" ", it.getValue()))
                .collect(Collectors.joining("\n"))));
  }
}
