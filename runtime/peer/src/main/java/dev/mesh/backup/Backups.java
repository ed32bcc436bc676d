package dev.mesh.backup;

import dev.mesh.backup.CheckpointActor.Answer;
import dev.mesh.failures.Failures;
import dev.mesh.groups.admin.GroupOperations;
import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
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
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates a backup, on the peer that receives the operator's request. It reads each group's
 * commit index first, so the backup contains every write that was acknowledged before the backup
 * began. From feature level 2 on, it is a {@link ConsistentCut}. Stages fail with {@link
 * ReplicatedLogException}. Thread-safe.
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

  private static final Logger LOG = LoggerFactory.getLogger(Backups.class);
  private static final int MAX_STARTS = 3;

  public CompletionStage<Manifest> begin() {
    return calls
        .repeat(Duration.ZERO)
        .atMost(MAX_STARTS)
        .until(Optional::isPresent, this::attempt)
        .thenApply(made -> made.orElseThrow(() -> refusal("a Raft group has just been created")));
  }

  /** Gives no backup if a group was created meanwhile, because the others may depend on it. */
  private CompletionStage<Optional<Manifest>> attempt() {
    return readDirectory()
        .thenCompose(
            directory -> operations.overview().thenCompose(groups -> copy(directory, groups)));
  }

  private CompletionStage<Directory> readDirectory() {
    return DirectoryClient.latest(log.get())
        .thenApply(directory -> {
          if (!directory.isFounded()) {
            throw refusal("the mesh is still being founded");
          }
          return directory;
        });
  }

  /** Makes the checkpoints. Returns empty if they lack a group. */
  private CompletionStage<Optional<Manifest>> copy(
      Directory directory, List<GroupOverview> overview) {
    if (overview.size() < directory.groups().size()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    List<GroupOverview> groups = overview.subList(1, overview.size());
    if (!directory.levels().has(Behaviour.BACKUP_AT_ONE_INSTANT)) {
      return copyApart(groups, "the mesh is at feature level 1", "finish the upgrade");
    }
    Checkpoints checkpoints = new Checkpoints("", groups);
    return checkpoints.endOnFailure(
        new ConsistentCut(checkpoints)
            .make()
            .thenCompose(cut -> {
              if (cut.isPresent()) {
                return manifest(checkpoints.id, cut.get(), checkpoints::listFiles);
              }
              end(checkpoints.id);
              return copyApart(
                  groups, "the groups have not all stood still", "look for a slow peer or disk");
            }));
  }

  /** Makes a backup that is no {@link ConsistentCut}, which is better than none. */
  private CompletionStage<Optional<Manifest>> copyApart(
      List<GroupOverview> groups, String why, String remedy) {
    LOG.warn(
        "This backup copies the Raft groups at different instants, because {}. A restore may lack tasks that schedules submit meanwhile; {}, and back up again",
        why,
        remedy);
    Checkpoints checkpoints = new Checkpoints(Manifest.APART, groups);
    return checkpoints.endOnFailure(
        checkpoints
            .readIndexes()
            .thenCompose(plan -> manifest(checkpoints.id, plan, checkpoints::create)));
  }

  /** Reads the level after the checkpoints exist, because it may have risen in the meantime. */
  private CompletionStage<Optional<Manifest>> manifest(
      String id,
      List<Manifest.Group> plan,
      Function<List<Manifest.Group>, CompletionStage<List<Manifest.StoreFile>>> files) {
    return files
        .apply(plan)
        .thenCompose(found ->
            readDirectory()
                .thenApply(now ->
                    now.groups().size() > plan.size() + 1
                        ? Optional.empty()
                        : Optional.of(
                            new Manifest(
                                id,
                                now.slicedGroups(),
                                now.levels().current(),
                                plan,
                                Map.of(),
                                found))));
  }

  /** The checkpoints of one backup, at the peers that its groups are copied from. */
  private final class Checkpoints implements ConsistentCut.Steps {
    private final String id;
    private final List<GroupOverview> groups;
    private final Map<GroupId, PeerId> sources = new HashMap<>();

    Checkpoints(String prefix, List<GroupOverview> groups) {
      this.id = prefix + UUID.randomUUID();
      this.groups = groups;
      Set<PeerId> chosen = new LinkedHashSet<>(List.of(state.self()));
      for (GroupOverview group : groups) {
        PeerId source = chooseSource(group, chosen);
        chosen.add(source);
        sources.put(group.group(), source);
      }
    }

    @Override
    public CompletionStage<List<Manifest.Group>> readIndexes() {
      return Stages.each(
          groups,
          it ->
              log.get()
                  .readIndex(it.group())
                  .thenApply(index ->
                      new Manifest.Group(
                          it.group().value(), it.name(), index, sources.get(it.group()).value())));
    }

    @Override
    public CompletionStage<?> checkpoint(List<Manifest.Group> plan) {
      return askSources(plan, (own, replyTo) -> new CheckpointActor.Cut(id, own, replyTo));
    }

    @Override
    public void hold(Duration limit) {
      tellAll(new CheckpointActor.Hold(limit.toMillis()));
    }

    <T> CompletionStage<T> endOnFailure(CompletionStage<T> work) {
      return work.whenComplete((result, failure) -> {
        if (failure != null) {
          end(id);
        }
      });
    }

    CompletionStage<List<Manifest.StoreFile>> listFiles(List<Manifest.Group> plan) {
      return askSources(plan, (own, replyTo) -> new CheckpointActor.ListFiles(id, replyTo));
    }

    CompletionStage<List<Manifest.StoreFile>> create(List<Manifest.Group> plan) {
      return askSources(plan, (own, replyTo) -> new CheckpointActor.Create(id, own, replyTo));
    }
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

  /** Sends each source a request for its own groups, and returns the files in the answers. */
  private CompletionStage<List<Manifest.StoreFile>> askSources(
      List<Manifest.Group> plan,
      BiFunction<List<Manifest.Group>, ActorRef<Answer>, CheckpointActor.Command> request) {
    Map<PeerId, List<Manifest.Group>> bySource =
        plan.stream().collect(Collectors.groupingBy(it -> new PeerId(it.peer())));
    return Stages.each(
            bySource.keySet(),
            peer -> ask(peer, replyTo -> request.apply(bySource.get(peer), replyTo)))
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
        .thenApply(answer -> {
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
    tellAll(new CheckpointActor.Delete(id));
  }

  private void tellAll(CheckpointActor.Command message) {
    state.registry().forEach(peer -> actorAt(peer).ifPresent(it -> it.tell(message)));
  }

  private Optional<ActorRef<CheckpointActor.Command>> actorAt(PeerId peer) {
    return refs.at(peer, PeerActor.CHECKPOINTS);
  }

  private CompletionStage<Answer> ask(
      PeerId peer, Function<ActorRef<Answer>, CheckpointActor.Command> message) {
    return actorAt(peer)
        .map(actor -> calls.ask(actor, message, TIMEOUT))
        .orElseGet(() -> CompletableFuture.failedStage(new TimeoutException()))
        .handle((answer, silence) -> {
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
