package dev.mesh.protocols.tasks.history;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Builds and reads the names of the entries whose subjects have several parts. */
public final class EntryNames {
  /** The step by which a library marks the history of an exact run. It is no call of a handler. */
  public static final String EXACT = "mesh.exact";

  /** The longest id of a child. An id that the ledger derives from it stays below 250. */
  public static final int MAX_CHILD_ID = 220;

  /** The room for the hash, and for the number that tells a child from an earlier one. */
  private static final int SUFFIX_ROOM = 35;

  private static final int HASH_DIGITS = 16;

  private static final Pattern WHOLE_CHUNK =
      Pattern.compile(
          EntryKind.CHUNK.entry("[1-9][0-9]{0,17}:[A-Za-z0-9._-]{0,120}(~[A-Za-z0-9._~-]{0,64})?"));

  private static final Pattern SEND =
      Pattern.compile(
          EntryKind.SEND.entry(
              "((?:child|run):[A-Za-z0-9._~-]{1,200}):([A-Za-z0-9._-]{1,120}):[1-9][0-9]{0,8}"));

  /** The parts of a {@link EntryKind#SEND}: the entry of the child, and the name of the signal. */
  public record Send(String child, String signal) {
    /** Reads a name; empty if it lacks a part. */
    public static Optional<Send> of(String entry) {
      return Optional.of(SEND.matcher(entry))
          .filter(Matcher::matches)
          .map(it -> new Send(it.group(1), it.group(2)));
    }

    /** Returns the name; {@code number} counts these signals to this child from 1. */
    public String entry(int number) {
      return EntryKind.SEND.entry(child + ":" + signal + ":" + number);
    }
  }

  private EntryNames() {}

  /** Returns the entry of a signal; {@code number} counts the signals of that name from 1. */
  public static String signal(String name, int number) {
    return EntryKind.SIGNAL.entry(number == 1 ? name : name + ":" + number);
  }

  /** Returns the name that users have given to the signal with this entry. */
  public static String signalOf(String entry) {
    return secondPart(entry);
  }

  /** Returns the entry that remembers the id of a queued signal. */
  public static String sent(String name, String signalId) {
    return EntryKind.SENT.entry(name + ":" + signalId);
  }

  /** Returns the id for the token of a delivery. No id that a sender chooses begins like it. */
  public static String idOfDelivery(String token) {
    return CallName.MARK + token;
  }

  public static boolean isDelivery(String signalId) {
    return signalId.indexOf(CallName.MARK) == 0;
  }

  /** Returns the id in the name of a {@link EntryKind#SENT}. */
  public static String signalIdOf(String sent) {
    return sent.substring(sent(signalOf(sent), "").length());
  }

  /** Returns the step in the name of a {@link EntryKind#RETRY} or an {@link EntryKind#UNSEEN}. */
  public static String stepOf(String entry) {
    return secondPart(entry);
  }

  private static String secondPart(String entry) {
    int start = entry.indexOf(':') + 1;
    int end = entry.indexOf(':', start);
    return entry.substring(start, end < 0 ? entry.length() : end);
  }

  /**
   * Returns the name of the request for a chunk.
   *
   * @param number counts the chunks of one run from 1, so that a repeated report adds none
   * @param step empty text outside steps
   */
  public static String chunk(long number, String step) {
    return EntryKind.CHUNK.entry(number + ":" + step);
  }

  /** Returns whether a name has all parts of a {@link #chunk}. */
  public static boolean isChunk(String name) {
    return EntryKind.CHUNK.matches(name) && WHOLE_CHUNK.matcher(name).matches();
  }

  /** Returns the id of a child, unless another task has that id. */
  public static String childId(String parent, String entry) {
    return parent + entry.substring(entry.indexOf(':'));
  }

  /**
   * Returns {@code ANCESTOR:~HASH} in place of a child's id that the ids of calls have made too
   * long, and any other id as it is. The ancestor is the nearest one that leaves room, so the child
   * keeps its ledger, its key and its team.
   */
  public static String shortened(String childId, int maxLength) {
    int root = childId.indexOf(':');
    if (childId.length() <= maxLength || childId.indexOf(CallName.MARK, root) < 0) {
      return childId;
    }
    int colon = Math.max(root, childId.lastIndexOf(':', maxLength - SUFFIX_ROOM));
    return childId.substring(0, colon + 1)
        + CallName.MARK
        + CallName.hashOf(childId).substring(0, HASH_DIGITS);
  }
}
