package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.usercode.Fingerprint;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells the calls of one name apart by their {@link Fingerprint}s, so that each gets its own
 * outcome in any order. Used by one thread at a time.
 *
 * <p>The note has a line for each name, with a word for each of its uses: the fingerprints of the
 * calls from which its outcome may have come. A use is <i>loose</i> once a call with another
 * fingerprint has taken it: its arguments differ between runs, so only its place counts.
 */
final class Namesakes {
  private static final String FIRM = "=";
  private static final String LOOSE = "*";

  /** The uses of one name in this run, counted from 0. */
  private static final class Uses {
    final BitSet taken = new BitSet();

    /** The fingerprints whose outcomes calls with other fingerprints have got. */
    final Set<String> displaced = new HashSet<>();
  }

  private final RunHistory history;
  private final RunHost host;
  private final RunEnd end;
  private final RunWarnings warnings;
  private final Map<String, Uses> byName = new HashMap<>();
  private final Map<String, List<String>> noted = new LinkedHashMap<>();
  private int noteBytes;
  private boolean isChanged;

  Namesakes(RunHistory history, RunHost host, RunEnd end, RunWarnings warnings) {
    this.warnings = warnings;
    this.history = history;
    this.host = host;
    this.end = end;
  }

  /** Reads the fingerprints of earlier runs. */
  void load() {
    Bytes note = history.find(EntryKind.CALLS).map(RunHistory.Entry::value).orElse(Bytes.EMPTY);
    for (String line : note.asUtf8().lines().toList()) {
      List<String> words = List.of(line.split(" ", -1));
      List<String> uses = words.subList(1, words.size());
      if (!uses.isEmpty()
          && uses.stream().allMatch(it -> it.startsWith(FIRM) || it.startsWith(LOOSE))) {
        noted.put(words.get(0), new ArrayList<>(uses));
        noteBytes += Bytes.utf8(line).length() + 1;
      }
    }
  }

  /** Returns the entry of the use that a call takes: {@code NAME}, {@code NAME.2} and so on. */
  String take(String name, String print) {
    Uses uses = byName.computeIfAbsent(name, any -> new Uses());
    List<String> words = noted.getOrDefault(name, List.of());
    int next = uses.taken.nextClearBit(0);
    int use =
        next < words.size() && !words.get(next).startsWith(LOOSE)
            ? find(name, print, uses).orElse(next)
            : next;
    String entry = entryOf(name, use);
    boolean isTraced = history.hasTraceOf(entry);
    List<String> owners = isTraced && use < words.size() ? printsOf(words.get(use)) : List.of();
    boolean differs = !owners.stream().allMatch(print::equals);
    boolean isMatch = !owners.isEmpty() && !differs;
    if ((!isMatch && uses.displaced.contains(print)) || (differs && uses.taken.length() > use)) {
      throw end.wrongVersion(
          "the handler makes the calls named '%s' in another order than an earlier run, and with other arguments, so that one would get the result of another; give each call a name of its own, or let a step return the list that decides their order"
              .formatted(name));
    } else if (differs) {
      warnings.add(
          "a call named '%s' has other arguments than in an earlier run, and gets the outcome of that earlier call; let a step return each value or list that can differ between runs"
              .formatted(name));
      owners.stream().filter(it -> !it.equals(print)).forEach(uses.displaced::add);
      // The outcome of an unfinished step may yet come from this call.
      boolean joins =
          !owners.contains(print)
              && !history.isSettled(entry)
              && !history.has(EntryKind.START.entry(entry));
      note(name, use, LOOSE + String.join(",", owners) + (joins ? "," + print : ""));
    } else if (!isTraced) {
      note(name, use, FIRM + print);
    }
    uses.taken.set(use);
    return entry;
  }

  private static List<String> printsOf(String word) {
    return Stream.of(word.substring(1).split(",", -1)).filter(it -> !it.isEmpty()).toList();
  }

  private Optional<Integer> find(String name, String print, Uses uses) {
    List<String> words = noted.get(name);
    String wanted = FIRM + print;
    for (int use = uses.taken.nextClearBit(0);
        use < words.size() && !print.isEmpty();
        use = uses.taken.nextClearBit(use + 1)) {
      // A call that was given up has no trace, and keeps its place all the same.
      boolean isNext = use == uses.taken.nextClearBit(0);
      if (words.get(use).equals(wanted) && (isNext || history.hasTraceOf(entryOf(name, use)))) {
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
    String old = use < words.size() ? words.get(use) : FIRM;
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
    } else if (!word.equals(old) && use > 0 && Behaviour.FINGERPRINTS.isAt(host.level())) {
      warnings.add(
          "the task has too many calls to note their arguments, so only their order tells the later ones named '%s' apart; keep that order the same in each run, or continue the task as new"
              .formatted(name));
    }
  }

  /** Returns the note, if it has changed since the last call and the mesh takes it. */
  Optional<Bytes> takeNote() {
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
