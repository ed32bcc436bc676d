package dev.mesh.protocols.directory;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;

/**
 * A peer's report that work has waited for a ledger, and that the ledger has made no progress.
 *
 * @param ledger the ledger's number
 * @param detail the log's reason for {@link Cause#NO_ROOM}; otherwise empty
 */
public record LedgerStall(PeerId peer, int ledger, Cause cause, long seconds, String detail) {
  /** The causes, from the most to the least telling. All but the last come from the leader. */
  public enum Cause {
    /** The leader's desk fails, or makes entries that are too large. */
    FAULT,

    /** The leader's log refuses the next entry. */
    NO_ROOM,

    /** The leader's entries are not committed or not applied. */
    NOT_COMMITTED,

    /** The peer's calls get no answer. */
    NO_ANSWER
  }

  public Finding finding() {
    String what = "ledger %d has made no progress for %d s: ".formatted(ledger, seconds);
    return switch (cause) {
      case FAULT ->
          new Finding(
              "ledger %d has made little or no progress for %d s: its leader %s fails again and again; the program is at fault, and the data is sound"
                  .formatted(ledger, seconds, peer),
              "keep all data folders, and report the error in the log of %s; stop the workers of the task that causes it, or restart with a corrected build"
                  .formatted(peer));
      case NO_ROOM ->
          new Finding(
              what + "the log of its leader %s has no room (%s)".formatted(peer, detail),
              "check the free space and the speed of the disks, first at %s".formatted(peer));
      case NOT_COMMITTED ->
          new Finding(
              what
                  + "the entries of its leader %s wait to be committed and applied".formatted(peer),
              "check the disks and the network of the ledger's peers; if they are well, restart %s"
                  .formatted(peer));
      case NO_ANSWER ->
          new Finding(
              what + "the calls of %s get no answer".formatted(peer),
              "read the log of the ledger's leader, and check the network between it and %s; if both are well, restart the leader"
                  .formatted(peer));
    };
  }
}
