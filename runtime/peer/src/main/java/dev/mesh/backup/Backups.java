package dev.mesh.backup;

import dev.mesh.backup.CheckpointActor.Answer;
import dev.mesh.groups.admin.GroupOperations;
import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.Failures;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Coordinates a backup, on the peer that receives the operator's request. It reads each group's
 * commit index first, so the backup contains every write that was acknowledged before the backup
 * began. Stages fail with {@link ReplicatedLogException}. Thread-safe.
 */
public record Backups(
    OpenCalls calls,
    Supplier<ReplicatedLog> log,
    PeerRefs refs,
    PeerState state,
    GroupOperations operations) {
  /**
   * How long a peer may take to answer. Long, because the peer may have to read its whole store to
   * compute the checksums.
   */
  public static final Duration TIMEOUT = Duration.ofSeconds(75);

  public CompletionStage<Manifest> begin() {
    return readDirectory()
        .thenCompose(
            directory -> operations.overview().thenCompose(groups -> begin(directory, groups)));
  }

  private CompletionStage<Directory> readDirectory() {
    return DirectoryClient.latest(log.get())
        .thenApply(
            directory -> {
              if (!directory.isFounded()) {
                throw refusal("the mesh is still being founded");
              }
              return directory;
            });
  }

  private CompletionStage<Manifest> begin(Directory directory, List<GroupOverview> overview) {
    if (overview.size() < directory.groups().size()) {
      throw refusal("a Raft group has just been created");
    }
    Set<PeerId> sources = new LinkedHashSet<>(List.of(state.self()));
    String id = UUID.randomUUID().toString();
    return Stages.each(overview.subList(1, overview.size()), group -> plan(group, sources))
        .thenCompose(
            plan -> createCheckpoints(id, plan).thenCompose(files -> manifest(id, plan, files)));
  }

  /** Reads the level after the checkpoints exist, because it may have risen in the meantime. */
  private CompletionStage<Manifest> manifest(
      String id, List<Manifest.Group> plan, List<Manifest.StoreFile> files) {
    return readDirectory()
        .thenApply(
            now ->
                new Manifest(
                    id, now.slicedGroups(), now.levels().current(), plan, Map.of(), files));
  }

  /**
   * Reads the commit index of a group, and chooses the peer to copy the group from. Adds that peer
   * to {@code sources}.
   */
  private CompletionStage<Manifest.Group> plan(GroupOverview group, Set<PeerId> sources) {
    PeerId source = chooseSource(group, sources);
    sources.add(source);
    return log.get()
        .readIndex(group.group())
        .thenApply(
            index ->
                new Manifest.Group(group.group().value(), group.name(), index, source.value()));
  }

  /**
   * Chooses the peer from which a group is copied. Prefers peers that are already chosen for other
   * groups. The choice is deterministic, so that the next backup can reuse the same peers' files.
   */
  private static PeerId chooseSource(GroupOverview group, Set<PeerId> chosen) {
    List<PeerId> able =
        group.members().stream()
            .filter(it -> it.voter() && it.reachable() && it.applied().orElse(0) > 0)
            .map(GroupOverview.Member::peer)
            .sorted()
            .toList();
    return Stream.concat(chosen.stream().filter(able::contains), able.stream())
        .findFirst()
        .orElseThrow(() -> refusal("no replica of %s answers".formatted(group.group().describe())));
  }

  private CompletionStage<List<Manifest.StoreFile>> createCheckpoints(
      String id, List<Manifest.Group> plan) {
    Map<PeerId, List<Manifest.Group>> bySource =
        plan.stream().collect(Collectors.groupingBy(it -> new PeerId(it.peer())));
    return Stages.each(
            bySource.keySet(),
            peer ->
                ask(peer, replyTo -> new CheckpointActor.Create(id, bySource.get(peer), replyTo)))
        .thenApply(done -> done.stream().flatMap(it -> it.files().stream()).toList());
  }

  /**
   * Makes a whole backup on this peer's machine, and returns the backup's folder. Blocks.
   *
   * @param pbft a {@link dev.mesh.pbft.PbftBackup}; empty for none
   */
  public Path saveTo(Path folder, byte[] pbft) throws IOException, InterruptedException {
    Manifest manifest = Stages.await(begin());
    try {
      BackupFolder.Download download =
          (file, offset) ->
              read(manifest.id(), new PeerId(file.peer()), file.name(), offset)
                  .toCompletableFuture()
                  .join()
                  .toArray();
      return new BackupFolder(folder).save(manifest, download, pbft).path();
    } catch (CompletionException e) {
      throw new IOException(Failures.describe(e), e);
    } finally {
      end(manifest.id());
    }
  }

  /**
   * Reads a chunk of a file. The chunk is empty at the end of the file. An offset past the end
   * fails the stage with an {@link IllegalArgumentException}.
   */
  public CompletionStage<Bytes> read(String id, PeerId peer, String file, long offset) {
    return ask(peer, replyTo -> new CheckpointActor.Read(id, file, offset, replyTo))
        .thenApply(
            answer -> {
              if (!answer.files().isEmpty()) {
                throw new IllegalArgumentException(
                    "the offset %d is past the end of '%s'; give 0 to %d"
                        .formatted(offset, file, answer.files().get(0).bytes()));
              }
              return answer.chunk();
            });
  }

  /** Tells the peers to delete their checkpoints. */
  public void end(String id) {
    state
        .registry()
        .forEach(peer -> actorAt(peer).ifPresent(it -> it.tell(new CheckpointActor.Delete(id))));
  }

  private Optional<ActorRef<CheckpointActor.Command>> actorAt(PeerId peer) {
    return refs.at(peer, PeerActor.CHECKPOINTS);
  }

  private CompletionStage<Answer> ask(
      PeerId peer, Function<ActorRef<Answer>, CheckpointActor.Command> message) {
    return actorAt(peer)
        .map(actor -> calls.ask(actor, message, TIMEOUT))
        .orElseGet(() -> CompletableFuture.failedStage(new TimeoutException()))
        .handle(
            (answer, silence) -> {
              Optional<String> why =
                  silence == null ? answer.refusal() : Optional.of("it does not answer");
              if (why.isPresent()) {
                throw refusal("peer %s cannot serve the backup: %s".formatted(peer, why.get()));
              }
              return answer;
            });
  }

  private static ReplicatedLogException refusal(String why) {
    return new ReplicatedLogException(
        ReplicatedLogException.Reason.UNAVAILABLE,
        why + "; check 'mesh status', and begin the backup again");
  }
}
