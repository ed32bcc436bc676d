package dev.mesh.persistence.replicated;

import dev.mesh.persistence.machine.journal.JournalAnswer;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** The replicated journal as the mesh's own persistent actors use it. Thread-safe. */
public final class InternalJournal {
  public static final String JOURNAL_PLUGIN = "mesh.persistence.replicated.journal";
  public static final String SNAPSHOT_PLUGIN = "mesh.persistence.replicated.snapshot-store";

  /** The beginning of these actors' persistence ids. An application's list of ids omits them. */
  public static final String ID_PREFIX = "$mesh-";

  private final JournalClient client;

  public InternalJournal(ClassicActorSystemProvider system) {
    this.client = new JournalClient(system.classicSystem());
  }

  /** Returns the most bytes that an actor can persist at once, including Pekko's envelope. */
  public int maxWriteBytes() {
    return client.maxCommandBytes();
  }

  /**
   * Returns the sequence number of an actor's last event, or 0. The read is linearizable and,
   * unlike a recovery, does not fence the writer.
   */
  public CompletionStage<Long> highestSeqNr(String persistenceId) {
    return client.state(persistenceId).thenApply(JournalAnswer::highestSeqNr);
  }
}
