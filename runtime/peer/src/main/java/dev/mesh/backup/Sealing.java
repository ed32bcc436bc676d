package dev.mesh.backup;

import dev.mesh.backup.CheckpointActor.Answer;
import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.persistence.machine.directory.SealGate;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.protocols.directory.MeshSeal.Stage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Changes the {@link MeshSeal}. After {@link #seal}, a backup has every write that the mesh will
 * ever acknowledge, unless an operator unseals it:
 *
 * <ol>
 *   <li>Every registered peer has the seal on its disk, so no present or future leader appends a
 *       command; see {@link SealGate}. A majority would not do, because a peer that lacks the seal
 *       can win an election.
 *   <li>Every group has then committed the whole log of its leader, so no earlier command can be
 *       committed later.
 * </ol>
 *
 * <p>Every call can be repeated. Stages fail with {@link ReplicatedLogException} or {@link
 * GroupChangeException}. Thread-safe.
 */
public record Sealing(
    OpenCalls calls, ReplicatedLogExtension logs, PeerRefs refs, GroupAdmin admin) {
  /** Longer than a peer waits for a directory that it has missed. */
  private static final Duration CONFIRM_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration SETTLE_INTERVAL = Duration.ofMillis(20);

  /** Reads the committed seal. */
  public CompletionStage<MeshSeal> latest() {
    return directory().thenApply(Directory::seal);
  }

  /** Stops the awards of tasks, unless the mesh is sealed already. */
  public CompletionStage<MeshSeal> drain() {
    return close(Stage.DRAINING).thenApply(Directory::seal);
  }

  /** Stops all writes, and waits until those under way are committed or lost. */
  public CompletionStage<MeshSeal> seal() {
    return close(Stage.SEALED)
        .thenCompose(closed ->
            directory()
                .thenCompose(now -> Stages.each(groupsOf(now), this::settle))
                .thenApply(settled -> closed.seal()));
  }

  /** Lets the mesh work again. Peers that are away learn of that when they return. */
  public CompletionStage<MeshSeal> unseal() {
    return directory()
        .thenCompose(before ->
            before.seal().stage() == Stage.OPEN
                ? CompletableFuture.completedStage(before)
                : propose(Stage.OPEN)
                    .thenCompose(
                        now -> lacking(now, now.version(), PROBE_TIMEOUT).thenApply(any -> now)))
        .thenApply(Directory::seal);
  }

  /** Asks all peers first, so that a missing one is found while the mesh still works. */
  private CompletionStage<Directory> close(Stage stage) {
    return directory()
        .thenApply(Sealing::checkLevel)
        .thenCompose(before -> confirm(before, 0, PROBE_TIMEOUT))
        .thenCompose(before -> propose(stage))
        .thenCompose(now -> {
          if (now.seal().stage() != stage && now.seal().stage() != Stage.SEALED) {
            throw conflict("the mesh has just been unsealed; begin the final backup again");
          }
          return confirm(now, now.seal().since(), CONFIRM_TIMEOUT);
        });
  }

  /** The replicas of an older build would stop at the command. */
  private static Directory checkLevel(Directory directory) {
    if (!directory.levels().has(Behaviour.FINAL_BACKUP)) {
      throw conflict(
          "a final backup needs feature level %d, and the mesh is at level %d; finish the upgrade (see 'mesh upgrade'), or stop all writers and make a plain backup"
              .formatted(Behaviour.FINAL_BACKUP.level(), directory.levels().current()));
    }
    return directory;
  }

  private CompletionStage<Directory> propose(Stage stage) {
    return new DirectoryClient(logs)
        .propose(new DirectoryCommand.SealMesh(stage))
        .thenCompose(answer -> {
          if (!answer.isDone()) {
            throw conflict(answer.refusal().orElseThrow());
          }
          return directory();
        });
  }

  private CompletionStage<Directory> confirm(Directory directory, long version, Duration timeout) {
    return lacking(directory, version, timeout)
        .thenApply(silent -> {
          if (!silent.isEmpty()) {
            throw unavailable(
                "a final backup needs all peers, and %s did not answer; start them, or take them out with 'mesh leave'"
                    .formatted(silent),
                directory.seal().stage());
          }
          return directory;
        });
  }

  /** Returns the peers that do not confirm that they have this version of the directory. */
  private CompletionStage<List<PeerId>> lacking(Directory now, long version, Duration timeout) {
    return Stages.each(
            now.peers().keySet(),
            peer ->
                confirms(peer, version, timeout)
                    .thenApply(has -> Optional.of(peer).filter(any -> !has)))
        .thenApply(all -> all.stream().flatMap(Optional::stream).toList());
  }

  private CompletionStage<Boolean> confirms(PeerId peer, long version, Duration timeout) {
    return refs.<CheckpointActor.Command>at(peer, PeerActor.CHECKPOINTS)
        .map(actor ->
            calls
                .<CheckpointActor.Command, Answer>ask(
                    actor, replyTo -> new CheckpointActor.AwaitDirectory(version, replyTo), timeout)
                .handle((answer, silence) -> silence == null))
        .orElseGet(() -> CompletableFuture.completedStage(false));
  }

  private static List<GroupId> groupsOf(Directory directory) {
    return directory.groups().keySet().stream().filter(it -> !it.equals(GroupId.META)).toList();
  }

  private CompletionStage<Void> settle(GroupId group) {
    return calls
        .repeat(SETTLE_INTERVAL)
        .within(SETTLE_TIMEOUT)
        .until(it -> it, () -> isSettled(group).exceptionally(noLeader -> false))
        .thenAccept(isSettled -> {
          if (!isSettled) {
            throw unavailable(
                "%s does not finish its last writes; check 'mesh status'"
                    .formatted(group.describe()),
                Stage.SEALED);
          }
        });
  }

  /** The read shows that the status is not that of a deposed leader, whose log is shorter. */
  private CompletionStage<Boolean> isSettled(GroupId group) {
    return admin
        .status(group)
        .thenApply(GroupStatus::log)
        .thenCompose(log ->
            log.commitIndex() < log.lastIndex()
                ? CompletableFuture.completedStage(false)
                : logs.log().readIndex(group).thenApply(index -> index == log.lastIndex()));
  }

  private CompletionStage<Directory> directory() {
    return DirectoryClient.latest(logs.log());
  }

  private static GroupChangeException conflict(String message) {
    return new GroupChangeException(GroupChangeException.Reason.CONFLICT, message);
  }

  private static ReplicatedLogException unavailable(String why, Stage stage) {
    String next = stage == Stage.OPEN ? "" : ", or undo it with 'mesh unseal'";
    return new ReplicatedLogException(
        ReplicatedLogException.Reason.UNAVAILABLE,
        "%s, and then repeat the final backup%s".formatted(why, next));
  }
}
