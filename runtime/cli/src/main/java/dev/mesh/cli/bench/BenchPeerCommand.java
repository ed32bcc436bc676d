package dev.mesh.cli.bench;

import dev.mesh.Mesh;
import dev.mesh.cli.UpCommand;
import dev.mesh.cli.bench.load.BenchServer;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.failures.Failures;
import dev.mesh.lock.Session;
import dev.mesh.lock.service.LockService;
import dev.mesh.peer.Peer;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.protocols.raft.Role;
import dev.mesh.statemachine.Consensus;
import dev.mesh.statemachine.Replicated;
import dev.mesh.task.Task;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The peer process started by {@code mesh bench raft}, {@code tasks}, {@code locks} and {@code
 * memory}. It runs like {@code mesh up}, and serves the benchmark's client with a {@link
 * BenchServer}, as an embedding application would.
 */
@Command(name = "peer", hidden = true, description = "A peer for mesh bench.")
final class BenchPeerCommand extends UpCommand {
  private static final String GROUP = BenchCounter.GROUP;

  @Option(
      names = "--protocol",
      description = "Consensus protocol that replicates the benchmark's counter.")
  private Consensus protocol = Consensus.RAFT;

  @Option(
      names = "--ports",
      required = true,
      paramLabel = "DIR",
      description = "Folder for the file with the server's port. The file is named after the peer.")
  private Path ports;

  @Option(
      names = "--task-steps",
      paramLabel = "N",
      description =
          "For each request, run a task with N durable steps instead of incrementing the counter.")
  private Integer taskSteps;

  @Option(
      names = "--backlog",
      description = "At a second port, add a waiting task for each request.")
  private Optional<Backlog> backlog = Optional.empty();

  @Option(
      names = "--loops",
      paramLabel = "N",
      description = "Run the workflows of mesh bench loops, and keep N of them alive.")
  private Optional<Integer> loops = Optional.empty();

  @Option(names = "--puts", description = "For each request, write a value to the shared memory.")
  private boolean puts;

  private enum LockUse {
    SEPARATE,
    CONTENDED
  }

  @Option(
      names = "--locks",
      description =
          "For each request, acquire and release a lock. SEPARATE: each session has its own lock."
              + " CONTENDED: all sessions use the same lock.")
  private LockUse locks;

  @Option(
      names = "--lock-role",
      description = "Serve locks only while the peer has this role in their Raft group.")
  private Role lockRole = Role.LEADER;

  @Override
  protected void onStarted(MeshNode node) {
    Mesh mesh = node.mesh().orElseThrow();
    loops.ifPresent(kept -> node.forEachSystem(it -> BenchLoop.handle(it.workflows(), kept)));
    Store store = StoreExtension.get(mesh.system()).store();
    mesh.ready()
        .thenCompose(ready -> ready.replicate(GROUP, BenchCounter::new, protocol))
        .whenCompleteAsync((counter, failure) -> {
          if (failure == null) {
            LongSupplier syncs = () -> store.stats().syncs();
            backlog.ifPresent(it ->
                writePort(
                    name() + Backlog.PORT_SUFFIX,
                    new BenchServer(counter.loop(), it.service(mesh.tasks()), syncs)));
            writePort(name(), new BenchServer(counter.loop(), service(mesh, counter), syncs));
          } else {
            Console.of(spec())
                .report("mesh: cannot replicate the counter: " + Failures.describe(failure));
          }
        });
  }

  private BenchServer.Service service(Mesh mesh, Replicated counter) {
    if (locks != null) {
      Queue<Session> idle = new ConcurrentLinkedQueue<>();
      return request ->
          hasLockRole(Peer.get(mesh.system()).state())
              ? lockOnce(mesh, idle)
              : mesh.session().thenApply(createsTheGroup -> BenchServer.MOVED);
    }
    if (puts) {
      return puts(mesh);
    }
    return taskSteps == null ? commands(counter) : tasks(mesh, taskSteps);
  }

  private boolean hasLockRole(PeerState state) {
    return state
        .directory()
        .groupNamed(LockService.GROUP)
        .flatMap(state::group)
        .filter(group -> group.role() == lockRole)
        .isPresent();
  }

  /** Acquires and releases a lock, under a session that no other request uses meanwhile. */
  private CompletionStage<Long> lockOnce(Mesh mesh, Queue<Session> idle) {
    Duration timeout = Duration.ofMinutes(1);
    return Optional.ofNullable(idle.poll())
        .map(CompletableFuture::completedStage)
        .orElseGet(() -> mesh.openSession(GROUP, timeout))
        .thenCompose(session ->
            session
                .lock(locks == LockUse.CONTENDED ? GROUP : session.id())
                .acquire(timeout)
                .thenCompose(lease -> lease.release().thenApply(done -> lease.token()))
                .whenComplete((token, failure) -> idle.add(session)));
  }

  private static BenchServer.Service commands(Replicated counter) {
    return command ->
        counter.isLeader()
            ? counter.propose(command).thenApply(answer -> (Long) BenchCounter.read(answer))
            : CompletableFuture.completedStage(BenchServer.MOVED);
  }

  private static BenchServer.Service puts(Mesh mesh) {
    AtomicLong sent = new AtomicLong();
    return value -> {
      long number = sent.getAndIncrement();
      return mesh.memory(BenchMemoryCommand.namespace(number))
          .put(BenchMemoryCommand.key(number), value.toArray());
    };
  }

  /** Submits a task for each request, with a handler whose steps do nothing. */
  private static BenchServer.Service tasks(Mesh mesh, int steps) {
    byte[] nothing = {};
    mesh.tasks()
        .handle(
            "nothing",
            context -> {
              for (int step = 1; step <= steps; step++) {
                context.step("step-" + step, () -> nothing);
              }
              return CompletableFuture.completedStage(nothing);
            });
    return payload ->
        mesh.tasks()
            .submit(Task.of("nothing").payload(payload))
            .thenApply(result -> (long) result.attempt());
  }

  /** Writes the port file with an atomic move, so that no reader sees a half-written file. */
  private void writePort(String file, BenchServer server) {
    try {
      Path written = ports.resolve(file + ".new");
      Files.writeString(written, Integer.toString(server.port()));
      Files.move(written, ports.resolve(file), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the server's port to " + ports, e);
    }
  }
}
