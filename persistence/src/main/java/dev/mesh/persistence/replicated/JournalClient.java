package dev.mesh.persistence.replicated;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogException.Reason;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.ReplicatedSettings;
import dev.mesh.persistence.Slices;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.persistence.machine.journal.JournalAnswer;
import dev.mesh.persistence.machine.journal.JournalAnswer.Status;
import dev.mesh.persistence.machine.journal.JournalCommand;
import dev.mesh.persistence.machine.journal.JournalQuery;
import dev.mesh.persistence.machine.journal.StateNames;
import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;

/**
 * Sends commands and queries to the groups that hold the journal. A call that fails with {@code
 * OUTCOME_UNKNOWN} or {@code OVERLOADED} is repeated unchanged until {@code retry-timeout} has
 * passed; the group recognizes the repetition. All other failures are reported at once.
 * Thread-safe.
 */
final class JournalClient {
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(50), Duration.ofSeconds(1));

  private final OpenCalls calls;
  private final ReplicatedLogExtension logs;
  private final Claims claims;
  private final SealGate seal;
  private final ReplicatedSettings settings;

  JournalClient(ActorSystem system) {
    this.calls = OpenCalls.get(system);
    this.logs = ReplicatedLogExtension.get(system);
    this.claims = Claims.get(system);
    this.seal = SealGate.get(system);
    this.settings = ReplicatedSettings.of(system.settings().config());
  }

  /** Returns the size of the largest command that a group accepts. */
  int maxCommandBytes() {
    return settings.maxCommandBytes();
  }

  /** Returns the number of groups among which the persistence ids are divided. */
  int groups() {
    return settings.groups();
  }

  /** Returns the timestamp for a write. Timestamps play no part in order or offsets. */
  long nowMillis() {
    return logs.clock().millis();
  }

  /**
   * Begins a recovery with a {@link #claim}. A sealed mesh stores none, so there the actor only
   * reads, and its first write after the seal makes the claim.
   */
  CompletionStage<JournalAnswer> beginRecovery(String persistenceId) {
    if (!seal.isSealed()) {
      return claim(persistenceId);
    }
    claims.drop(persistenceId);
    return state(persistenceId);
  }

  /** Fences all earlier writers of a persistence id and returns its state. */
  CompletionStage<JournalAnswer> claim(String persistenceId) {
    return claims.inTurn(
        persistenceId,
        () ->
            state(persistenceId)
                .thenCompose(seen ->
                    propose(
                        new JournalCommand.Claim(persistenceId, UUID.randomUUID(), seen.epoch()))));
  }

  /** Returns the state of a persistence id by a linearizable read. Fences nobody. */
  CompletionStage<JournalAnswer> state(String persistenceId) {
    return readLatest(persistenceId, new JournalQuery.State(persistenceId))
        .thenApply(JournalAnswer::decode);
  }

  /** Returns the revision of a durable state by a linearizable read; 0 if none was written. */
  CompletionStage<Long> revisionOf(String persistenceId) {
    return readLatest(persistenceId, new JournalQuery.State(StateNames.stored(persistenceId)))
        .thenApply(answer -> JournalAnswer.decode(answer).highestSeqNr());
  }

  /** Queries the group of a persistence id by a linearizable read. */
  CompletionStage<Bytes> readLatest(String persistenceId, JournalQuery query) {
    GroupId group = Slices.groupOf(persistenceId, groups());
    return readIndex(group).thenCompose(index -> query(group, index, query));
  }

  /**
   * Applies a change with the epoch of this actor system's claim, see {@link Claims}. Claims the
   * persistence id first if there is no claim yet. Fails with {@link JournalRefusedException} if
   * the group refuses the change.
   *
   * @param command creates the command for an epoch
   */
  CompletionStage<JournalAnswer> change(
      String persistenceId, LongFunction<JournalCommand> command) {
    return claims
        .find(persistenceId)
        .<CompletionStage<Long>>map(claim -> CompletableFuture.completedStage(claim.epoch()))
        .orElseGet(() -> claim(persistenceId).thenApply(JournalAnswer::epoch))
        .thenCompose(epoch -> propose(command.apply(epoch)));
  }

  /** Queries a replica that has applied this actor system's claim and changes. */
  CompletionStage<Bytes> query(String persistenceId, JournalQuery query) {
    GroupId group = Slices.groupOf(persistenceId, groups());
    CompletionStage<Long> index =
        claims
            .find(persistenceId)
            .<CompletionStage<Long>>map(claim -> CompletableFuture.completedStage(claim.index()))
            .orElseGet(() -> readIndex(group));
    return index.thenCompose(atLeast -> query(group, atLeast, query));
  }

  /** Returns a log index that covers everything the group has acknowledged before this call. */
  CompletionStage<Long> readIndex(GroupId group) {
    return retry(() -> logs.log().readIndex(group));
  }

  /** Queries a replica that has applied the log up to {@code atLeast}. */
  CompletionStage<Bytes> query(GroupId group, long atLeast, JournalQuery query) {
    Bytes encoded = query.encode();
    return retry(() -> logs.log().query(group, atLeast, encoded));
  }

  private CompletionStage<JournalAnswer> propose(JournalCommand command) {
    return send(command).thenApply(applied -> readAnswer(command, applied));
  }

  /** Applies a command, and leaves the claims and the check of the answer to the caller. */
  CompletionStage<ReplicatedLog.Applied> send(JournalCommand command) {
    String id = command.persistenceId();
    Bytes encoded = command.encode();
    if (encoded.length() > maxCommandBytes()) {
      return CompletableFuture.failedStage(
          new ReplicatedLogException(
              Reason.TOO_LARGE,
              "%s of '%s' takes %d bytes, more than mesh.replication.max-command-bytes = %d"
                  .formatted(
                      command.getClass().getSimpleName(),
                      id,
                      encoded.length(),
                      maxCommandBytes())));
    }
    GroupId group = Slices.groupOf(id, groups());
    return retry(() -> logs.log().propose(group, encoded));
  }

  private JournalAnswer readAnswer(JournalCommand command, ReplicatedLog.Applied applied) {
    JournalAnswer answer = JournalAnswer.decode(applied.answer());
    if (answer.status() != Status.DONE) {
      throw JournalRefusedException.of(command, answer);
    }
    claims.update(command.persistenceId(), new Claims.Claim(answer.epoch(), applied.index()));
    return answer;
  }

  private <T> CompletionStage<T> retry(Supplier<CompletionStage<T>> call) {
    return calls
        .repeat(BACKOFF)
        .within(settings.retryTimeout())
        .whileFailing(JournalClient::isRetryable, call);
  }

  /**
   * Returns whether a call should be repeated. A call to an unavailable group is not repeated,
   * because each waiting recovery blocks other recoveries of the actor system.
   */
  private static boolean isRetryable(Throwable failure) {
    return Failures.unwrap(failure) instanceof ReplicatedLogException known
        && (known.reason() == Reason.OUTCOME_UNKNOWN || known.reason() == Reason.OVERLOADED);
  }
}
