package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How often a task is tried, and for how long.
 *
 * @param retries the number of retries after failures of the handler, 0 to 100
 * @param timeoutMillis how long one run of the handler may take; 0 for no limit
 * @param backoff the pauses before the retries; empty for those of the mesh's settings
 */
public record Attempts(int retries, long timeoutMillis, Optional<Backoff> backoff) {
  /** The retries of a typed kind that names none, in all libraries. */
  public static final int DEFAULT_RETRIES = 10;

  private static final Pattern NOTE =
      Pattern.compile("(100|\\d\\d?) (\\d{1,10}) (\\d{1,10}) (\\d{1,10})");

  public static Attempts of(int retries) {
    return new Attempts(retries, 0, Optional.empty());
  }

  /** Returns the note of a kind's policy: the retries, the time-out and the two pauses, in ms. */
  public Bytes toNote() {
    Backoff pauses = backoff.orElseThrow();
    long first = pauses.first().toMillis();
    long longest = pauses.longest().toMillis();
    return Bytes.utf8(retries + " " + timeoutMillis + " " + first + " " + longest);
  }

  /** Reads the note of a kind's policy; empty if it is malformed. */
  public static Optional<Attempts> ofNote(Bytes note) {
    Matcher it = NOTE.matcher(note.asUtf8());
    if (!it.matches()) {
      return Optional.empty();
    }
    Backoff pauses =
        new Backoff(
            Duration.ofMillis(Long.parseLong(it.group(3))),
            Duration.ofMillis(Long.parseLong(it.group(4))));
    return Optional.of(
        new Attempts(
            Integer.parseInt(it.group(1)), Long.parseLong(it.group(2)), Optional.of(pauses)));
  }

  /** Returns the retries, unless the submitter has left them to the kind. */
  public Optional<Integer> ownRetries() {
    return retries > 0 || backoff.isPresent() ? Optional.of(retries) : Optional.empty();
  }

  /** Returns whether an attempt can time out before a worker has told the retries of the kind. */
  public boolean needsPolicy() {
    return timeoutMillis > 0 && ownRetries().isEmpty();
  }

  /** Fills in what the submitter has left to the kind. Retries and their pauses count as one. */
  public Attempts orElse(Attempts ofKind) {
    Attempts retrying = ownRetries().isPresent() ? this : ofKind;
    return new Attempts(
        retrying.retries,
        timeoutMillis > 0 ? timeoutMillis : ofKind.timeoutMillis,
        retrying.backoff);
  }

  /** Returns whether there is more to store than the retries. */
  boolean hasTimes() {
    return timeoutMillis != 0 || backoff.isPresent();
  }

  Bytes timesToBytes() {
    return new BinaryWriter(32)
        .i64(timeoutMillis)
        .optional(backoff, (it, out) -> out.i64(it.first().toMillis()).i64(it.longest().toMillis()))
        .done();
  }

  static Attempts readTimes(int retries, BinaryReader in) {
    return new Attempts(
        retries,
        in.i64(),
        in.optional(it -> new Backoff(Duration.ofMillis(it.i64()), Duration.ofMillis(it.i64()))));
  }
}
