package dev.mesh.pbft;

import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogException.Reason;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.PbftStatus;
import dev.mesh.protocols.pbft.epoch.Mandate;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/** This participant's access to one pBFT group. Thread-safe; nothing here blocks. */
public final class PbftGroup {
  private static final int MAX_PENDING_BYTES = 64 << 20;
  private static final int BYTES_PER_CALL = 4096;

  final PbftService service;
  private final String name;
  private final OpenCalls calls;
  private final SealGate seal;
  private final Consumer<PbftActor.Command> actor;
  private final Semaphore room = new Semaphore(MAX_PENDING_BYTES);
  private volatile Optional<PbftStatus> status = Optional.empty();
  private volatile Optional<String> stopReason = Optional.empty();
  private volatile long divergedAt = -1;

  PbftGroup(PbftService service, String name, ClientTable.Machine machine) {
    this.service = service;
    this.name = name;
    this.calls = OpenCalls.get(service.system);
    this.seal = SealGate.get(service.system);
    this.actor = service.spawn(PbftActor.create(this, machine), name.replace('/', ':'));
  }

  void follow(Mandate mandate) {
    actor.accept(new PbftActor.Follow(mandate));
  }

  public String name() {
    return name;
  }

  public ReplicaSet replicas() {
    return service.replicaSet(name);
  }

  public PeerId self() {
    return service.host.self();
  }

  public boolean isReplica() {
    return service.isReplica();
  }

  /** Returns whether the replica waits, because the group was joined while an approval stands. */
  public boolean isHeld() {
    return service.view().progress().heldGroups().contains(name);
  }

  /** Returns the group as this participant's replica sees it; empty while no replica runs here. */
  public Optional<PbftStatus> status() {
    return status;
  }

  public boolean isPrimary() {
    return status.flatMap(PbftStatus::primary).equals(Optional.of(self()));
  }

  void updateStatus(Optional<PbftStatus> latest) {
    status = latest;
  }

  /** Returns what this participant's replica could not read, if it has stopped for that reason. */
  public Optional<String> stopReason() {
    return stopReason;
  }

  void onStopped(String reason) {
    stopReason = Optional.of(reason);
    status = Optional.empty();
  }

  /** Returns the checkpoint at which replicas had different states, until a later one is stable. */
  public Optional<Long> divergence() {
    return status.filter(it -> it.own().stable() <= divergedAt).map(any -> divergedAt);
  }

  void onDiverged(long sequence) {
    divergedAt = sequence;
  }

  /**
   * Sends a command to the group, which executes it at most once. The stage completes with the
   * answer on which f + 1 replicas agree, or fails with {@link ReplicatedLogException} within
   * {@code mesh.replication.call-timeout}.
   */
  public CompletionStage<Bytes> propose(Bytes command) {
    return seal.isSealed()
        ? refuse(Reason.UNAVAILABLE, MeshSeal.REFUSAL)
        : read(command).thenApply(this::checkNotSealed);
  }

  /** A final backup may lack a command that was under way when the mesh was sealed. */
  private Bytes checkNotSealed(Bytes answer) {
    if (seal.isSealed()) {
      throw new ReplicatedLogException(
          Reason.OUTCOME_UNKNOWN,
          MeshSeal.REFUSAL + "; the backup may or may not have the command");
    }
    return answer;
  }

  /** Works like {@link #propose} for a command that changes nothing, and also in a sealed mesh. */
  public CompletionStage<Bytes> read(Bytes command) {
    int bytes = BYTES_PER_CALL + command.length();
    if (command.length() > Limits.MAX_COMMAND_BYTES) {
      return refuse(
          Reason.TOO_LARGE,
          "the request has %d bytes; pBFT takes up to %d"
              .formatted(command.length(), Limits.MAX_COMMAND_BYTES));
    } else if (service.isRetired()) {
      return refuse(
          Reason.UNAVAILABLE,
          "this peer's key has left the trust list of pBFT; call one of %s"
              .formatted(service.participants()));
    } else if (!room.tryAcquire(bytes)) {
      return refuse(
          Reason.OVERLOADED,
          "too many calls wait for the pBFT group '%s'; try again later".formatted(name));
    }
    OpenCalls.Call<Bytes> call = calls.open(service.settings.callTimeout(), PbftGroup::unanswered);
    actor.accept(new PbftActor.Propose(command, call));
    return call.whenComplete((answer, failure) -> room.release(bytes))
        .thenApply(this::checkWasRead)
        .minimalCompletionStage();
  }

  private Bytes checkWasRead(Bytes answer) {
    if (answer.equals(ClientTable.UNREADABLE)) {
      throw new ReplicatedLogException(
          Reason.OUTCOME_UNKNOWN,
          "replicas of the pBFT group '%s' cannot read the command, and others may have applied it; run the same build at all peers"
              .formatted(name));
    }
    return answer;
  }

  /**
   * Returns a stable checkpoint that includes every command that was acknowledged before this call.
   * Sends barriers, one after the other, until the group reaches its next checkpoint.
   */
  CompletionStage<PbftActor.Checkpoint> nextCheckpoint() {
    int interval = Limits.USUAL.checkpointInterval();
    return barrier()
        .thenCompose(sequence -> advance(sequence, sequence + Math.floorMod(-sequence, interval)));
  }

  private CompletionStage<Long> barrier() {
    return read(ClientTable.BARRIER).thenApply(ClientTable::sequenceOf);
  }

  private CompletionStage<PbftActor.Checkpoint> advance(long reached, long checkpoint) {
    return reached < checkpoint
        ? barrier().thenCompose(sequence -> advance(sequence, checkpoint))
        : awaitStable(checkpoint);
  }

  private CompletionStage<PbftActor.Checkpoint> awaitStable(long sequence) {
    OpenCalls.Call<PbftActor.Checkpoint> call =
        calls.open(
            service.settings.callTimeout(),
            (why, uncertain) ->
                new ReplicatedLogException(
                    Reason.UNAVAILABLE,
                    "this peer's replica of '%s' has no stable checkpoint at sequence number %d (%s)"
                        .formatted(name, sequence, why)));
    actor.accept(new PbftActor.AwaitCheckpoint(sequence, call));
    return call;
  }

  private static CompletionStage<Bytes> refuse(Reason reason, String message) {
    return CompletableFuture.failedStage(new ReplicatedLogException(reason, message));
  }

  static Throwable unanswered(String why, boolean uncertain) {
    return uncertain
        ? new ReplicatedLogException(
            Reason.OUTCOME_UNKNOWN,
            why + ", and the command may still be applied; 'mesh status' shows the pBFT replicas")
        : new ReplicatedLogException(
            Reason.UNAVAILABLE, why + ", and the command was not sent; try again");
  }
}
