package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The entry at the beginning of an award that stands for the part of the history that the worker
 * has cached. It also says that no other run has come between, and that the ledger has all requests
 * of the run that has cached that part.
 *
 * @param token the fencing token of that run
 * @param size the number of the cached entries
 * @param replaced the positions that the award's next entries take. The entries after these follow
 *     the cached ones
 */
public record CachedPart(long token, int size, List<Integer> replaced) {
  private static final String KEPT = " kept";

  public HistoryEntry toEntry() {
    String text =
        Stream.concat(Stream.of(token, size), replaced.stream())
            .map(String::valueOf)
            .collect(Collectors.joining(" "));
    return new HistoryEntry(EntryKind.CACHED, 0, Bytes.utf8(text));
  }

  /** Reads the part from the entries of an award; empty if they begin with the history itself. */
  public static Optional<CachedPart> in(List<HistoryEntry> award) {
    if (award.isEmpty() || !EntryKind.CACHED.matches(award.get(0).name())) {
      return Optional.empty();
    }
    String[] numbers = award.get(0).result().asUtf8().split(" ", -1);
    return Optional.of(
        new CachedPart(
            Long.parseLong(numbers[0]),
            Integer.parseInt(numbers[1]),
            Stream.of(numbers).skip(2).map(Integer::valueOf).toList()));
  }

  /** Returns the value of a worker's note. */
  public static Bytes noteOf(int size, boolean isKept) {
    return Bytes.utf8(size + (isKept ? KEPT : ""));
  }

  /** Returns whether a worker's note says that the run itself stays alive. */
  public static boolean isKept(Bytes note) {
    return note.asUtf8().endsWith(KEPT);
  }

  /** Reads the number of entries from a worker's note; empty if it is no such number. */
  public static Optional<Integer> sizeIn(Bytes note) {
    String whole = note.asUtf8();
    String text = isKept(note) ? whole.substring(0, whole.length() - KEPT.length()) : whole;
    boolean isNumber =
        !text.isEmpty()
            && text.length() < 10
            && text.chars().allMatch(it -> it >= '0' && it <= '9');
    return isNumber ? Optional.of(Integer.valueOf(text)) : Optional.empty();
  }
}
