package dev.mesh.backup;

import dev.mesh.backup.Manifest.StoreFile;
import dev.mesh.failures.Failures;
import dev.mesh.groups.calls.ProposalHold;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.FileTrees;
import dev.mesh.persistence.PrivateFiles;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Makes a checkpoint of this peer's store for a backup, and serves its files. There is one
 * checkpoint at a time. A checkpoint keeps old files on disk, so the actor deletes a checkpoint
 * that is no longer being read. The actor blocks on disk I/O.
 */
public final class CheckpointActor extends AbstractBehavior<CheckpointActor.Command> {
  private static final Duration IDLE_TIME = Duration.ofMinutes(10);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(10);
  private static final int MAX_RETRIES = 1000;
  private static final int CHUNK_BYTES = 256 * 1024;
  private static final String GONE = "it has restarted, or another backup has begun";

  public sealed interface Command {}

  /**
   * Makes a checkpoint once this peer has applied each group's log up to the index given in {@code
   * groups}.
   */
  sealed interface Request extends Command {
    String backup();

    List<Manifest.Group> groups();

    ActorRef<Answer> replyTo();
  }

  /** Makes a checkpoint, and answers with its files. */
  record Create(String backup, List<Manifest.Group> groups, ActorRef<Answer> replyTo)
      implements Request, WireMessage {}

  /** Makes a checkpoint, and answers without reading its files. Needs feature level 2. */
  record Cut(String backup, List<Manifest.Group> groups, ActorRef<Answer> replyTo)
      implements Request, WireMessage {}

  /** Asks for the files of the latest {@link Cut}. Needs feature level 2. */
  record ListFiles(String backup, ActorRef<Answer> replyTo) implements Command, WireMessage {}

  /** Begins a {@link ProposalHold}, or ends it if the limit is 0. Needs feature level 2. */
  record Hold(long limitMillis) implements Command, WireMessage {}

  /** Asks for an answer once this peer obeys a version of the directory. Needs feature level 3. */
  record AwaitDirectory(long version, ActorRef<Answer> replyTo) implements Command, WireMessage {}

  record Read(String backup, String file, long offset, ActorRef<Answer> replyTo)
      implements Command, WireMessage {}

  record Delete(String backup) implements Command, WireMessage {}

  private record Retry(Request request, int count) implements Command {}

  private record AwaitAgain(AwaitDirectory request, int count) implements Command {}

  /**
   * The files of a new checkpoint, a chunk of a file, or the reason why there is neither. A read
   * past the end of a file gets that file in place of a chunk.
   */
  record Answer(List<StoreFile> files, Bytes chunk, Optional<String> refusal)
      implements WireMessage {}

  private final TimerScheduler<Command> timers;
  private final PeerState state;
  private final Store store;
  private final Path folder;
  private String backup = "";
  private Map<String, StoreFile> previous = Map.of();
  private final Map<String, StoreFile> files = new TreeMap<>();

  public static Behavior<Command> create(PeerState state, Store store) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> new CheckpointActor(context, timers, state, store)));
  }

  private CheckpointActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, PeerState state, Store store) {
    super(context);
    this.timers = timers;
    this.state = state;
    this.store = store;
    this.folder = store.folder().resolve("checkpoint").resolve(Store.FILES);
    context.getSelf().tell(new Delete(backup)); // a crash may have left a checkpoint behind
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Request.class, it -> onRequest(it, 0))
        .onMessage(Retry.class, it -> onRequest(it.request(), it.count()))
        .onMessage(ListFiles.class, it -> answer(it.replyTo(), () -> listFiles(it.backup())))
        .onMessage(Hold.class, this::onHold)
        .onMessage(AwaitDirectory.class, it -> onAwait(it, 0))
        .onMessage(AwaitAgain.class, it -> onAwait(it.request(), it.count()))
        .onMessage(Read.class, it -> answer(it.replyTo(), () -> read(it)))
        .onMessage(Delete.class, this::onDelete)
        .build();
  }

  private Behavior<Command> onRequest(Request request, int retries) {
    if (retries < MAX_RETRIES && !isReadyFor(request)) {
      getContext()
          .scheduleOnce(RETRY_INTERVAL, getContext().getSelf(), new Retry(request, retries + 1));
      return this;
    }
    return answer(request.replyTo(), () -> checkpoint(request));
  }

  private Behavior<Command> onAwait(AwaitDirectory request, int retries) {
    if (state.directory().version() >= request.version()) {
      request.replyTo().tell(new Answer(List.of(), Bytes.EMPTY, Optional.empty()));
    } else if (retries < MAX_RETRIES) {
      getContext()
          .scheduleOnce(
              RETRY_INTERVAL, getContext().getSelf(), new AwaitAgain(request, retries + 1));
    }
    return this;
  }

  private Behavior<Command> onHold(Hold request) {
    ProposalHold hold = ProposalHold.get(getContext().getSystem());
    if (request.limitMillis() > 0) {
      hold.begin(Duration.ofMillis(request.limitMillis()));
    } else {
      hold.end();
    }
    return this;
  }

  /** A restore reads the directory from the checkpoint, too. */
  private boolean isReadyFor(Request request) {
    return state.directory().isFounded() && request.groups().stream().allMatch(this::hasApplied);
  }

  private boolean hasApplied(Manifest.Group group) {
    return state
        .group(new GroupId(group.number()))
        .filter(it -> it.log().appliedIndex() >= group.index())
        .isPresent();
  }

  private Answer checkpoint(Request request) throws IOException {
    if (!isReadyFor(request)) {
      throw new IOException("its replicas lag behind");
    }
    onDelete(new Delete(backup));
    backup = request.backup();
    PrivateFiles.createFolder(folder.getParent());
    store.checkpoint(folder);
    return request instanceof Create
        ? listFiles(backup)
        : new Answer(List.of(), Bytes.EMPTY, Optional.empty());
  }

  private Answer listFiles(String wanted) throws IOException {
    if (!wanted.equals(backup)) {
      throw new IOException(GONE);
    }
    try (Stream<Path> paths = Files.list(folder)) {
      for (Path path : paths.toList()) {
        String name = path.getFileName().toString();
        boolean isUnchanged = Store.isImmutableFile(name) && previous.containsKey(name);
        files.put(
            name, isUnchanged ? previous.get(name) : StoreFile.of(state.self().value(), path));
      }
    }
    previous = Map.copyOf(files);
    return new Answer(List.copyOf(files.values()), Bytes.EMPTY, Optional.empty());
  }

  private Answer read(Read read) throws IOException {
    if (!read.backup().equals(backup) || !files.containsKey(read.file())) {
      throw new IOException(GONE);
    }
    StoreFile file = files.get(read.file());
    if (read.offset() > file.bytes()) {
      return new Answer(List.of(file), Bytes.EMPTY, Optional.empty());
    }
    try (InputStream in = Files.newInputStream(folder.resolve(read.file()))) {
      in.skipNBytes(read.offset());
      return new Answer(List.of(), Bytes.wrap(in.readNBytes(CHUNK_BYTES)), Optional.empty());
    }
  }

  private Behavior<Command> answer(ActorRef<Answer> replyTo, Callable<Answer> work) {
    try {
      replyTo.tell(work.call());
    } catch (Exception e) {
      replyTo.tell(new Answer(List.of(), Bytes.EMPTY, Optional.of(Failures.describe(e))));
    }
    timers.startSingleTimer(Delete.class, new Delete(backup), IDLE_TIME);
    return this;
  }

  private Behavior<Command> onDelete(Delete delete) throws IOException {
    if (delete.backup().equals(backup)) {
      files.clear();
      FileTrees.delete(folder.getParent());
    }
    return this;
  }
}
