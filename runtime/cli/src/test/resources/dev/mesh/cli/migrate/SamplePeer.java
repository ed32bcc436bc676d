import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedStage;

import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.memory.Memory;
import dev.mesh.persistence.replicated.ReplicatedMachine;
import dev.mesh.protocols.Bytes;
import dev.mesh.replicated.Replicated;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.SaveSnapshotSuccess;

/** A peer of the sample, written against commit c4a46ca. Peer a makes the writes. */
public final class SamplePeer {
  private static final Duration CENTURIES = Duration.ofDays(300_000);
  private static final int PATIENCE_SECONDS = 40;

  private final ActorSystem<Void> system;
  private final Mesh mesh;
  private final Tasks tasks;
  private final Replicated text;

  private SamplePeer(String name, int port, int firstPort) throws Exception {
    String settings =
        """
        pekko.actor.provider = cluster
        pekko.remote.artery.canonical { hostname = "127.0.0.1", port = %d }
        pekko.remote.artery.advanced.maximum-frame-size = 1 MiB
        mesh { manage-cluster = on, expect = 3, peer-name = %s, data-dir = %2$s }
        mesh.seeds = ["127.0.0.1:%d", "127.0.0.1:%d", "127.0.0.1:%d"]
        mesh.heartbeat { interval = 500ms, timeout = 4s }
        mesh.replication { groups = 4, log-bytes-in-heap = 1 MiB }
        mesh.memory.max-key-bytes = 2 KiB
        mesh.tasks { ledgers = 2, snapshot-every = 10 }
        mesh.work.slots = 4
        """
            .formatted(port, name, firstPort, firstPort + 1, firstPort + 2);
    system =
        ActorSystem.create(
            Behaviors.empty(),
            "mesh",
            ConfigFactory.parseString(settings)
                .withFallback(ConfigFactory.parseResources("mesh-node.conf"))
                .withFallback(ConfigFactory.load())
                .resolve());
    mesh = await(Mesh.get(system).ready());
    tasks = mesh.tasks();
    tasks.handle("shout", it -> completedStage(utf8(new String(it.payload(), UTF_8) + "!")));
    tasks.handle("break", it -> CompletableFuture.failedStage(new IOException("broken")));
    if (!name.equals("c")) {
      tasks.handle("hang", it -> new CompletableFuture<>());
    }
    text = await(mesh.replicate("text", Text::new));
    write("local", "local-diary", name);
  }

  public static void main(String[] args) {
    try {
      run(args);
    } catch (Exception e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  private static void run(String[] args) throws Exception {
    SamplePeer peer = new SamplePeer(args[0], Integer.parseInt(args[1]), Integer.parseInt(args[2]));
    Files.createFile(Path.of(args[0] + "-ready"));
    if (args[0].equals("a")) {
      until(() -> Files.exists(Path.of("b-ready")) && Files.exists(Path.of("c-ready")));
      peer.writeEarly();
      Files.createFile(Path.of("written"));
      until(() -> Files.exists(Path.of("c-killed")));
      peer.writeLate();
    }
  }

  private void writeEarly() throws Exception {
    Memory config = mesh.memory("config");
    long first = await(config.put("colour", utf8("blue")));
    acknowledge("config", "colour", await(config.compareAndSet("colour", first, utf8("green"))));
    await(config.put("deleted", utf8("x")));
    await(config.delete("deleted"));
    await(config.put("expired", utf8("x"), Duration.ofMillis(1)));
    until(() -> await(config.get("expired")).isEmpty());
    acknowledge("config", "lease", await(config.put("lease", utf8("mine"), CENTURIES)));
    await(config.put("überschrift", new byte[] {0, -1, 2}));
    await(config.put("k".repeat(1500), utf8("long key")));
    for (int i = 0; i < 16; i++) { // makes the peers compact the logs of two groups
      await(mesh.memory("bulk").put("large", new byte[200_000]));
      await(text.propose(Bytes.utf8((char) ('a' + i) + " ".repeat(200_000))));
    }
    write("replicated", "diary", "early");
    submitTasks("early");
    for (int i = 0; i < 30; i++) { // makes the ledgers take snapshots, and delete the early events
      await(tasks.submit(Task.of("shout").id("filler-" + i).payload("f" + i).build()));
    }
  }

  private void writeLate() throws Exception {
    for (int i = 0; i < 16; i++) { // until every group has a leader again
      Memory memory = mesh.memory(i + "-probe");
      until(() -> await(memory.get("none")).isEmpty());
    }
    until(() -> await(text.read(Bytes.EMPTY)).length() > 0);
    Tasks.Query any = new Tasks.Query(Optional.empty(), 1, Optional.empty());
    until(() -> await(tasks.list(any)).size() == 1);
    write("replicated", "diary", "late");
    await(text.propose(Bytes.utf8("z")));
    submitTasks("late");
    await(mesh.memory("config").put("short-lease", utf8("soon over"), Duration.ofMinutes(1)));
    AtomicInteger acknowledged = new AtomicInteger();
    for (int writer = 0; writer < 16; writer++) {
      load(writer + "-load", Memory.ABSENT, acknowledged);
    }
    until(() -> acknowledged.get() > 200);
    Files.createFile(Path.of("loaded"));
  }

  /** Writes a key again and again, each time over the version of the write before. */
  private void load(String namespace, long version, AtomicInteger acknowledged) {
    mesh.memory(namespace)
        .compareAndSet("chain", version, utf8("after " + version))
        .thenAccept(
            next -> {
              acknowledge(namespace, "chain", next);
              acknowledged.incrementAndGet();
              load(namespace, next, acknowledged);
            });
  }

  private void submitTasks(String when) throws Exception {
    await(tasks.submit(Task.of("shout").id(when + "-completed").payload(when).build()));
    enqueue(Task.of("break").id(when + "-failed").payload(when).retries(1), TaskStatus.FAILED);
    enqueue(Task.of("nobody").id(when + "-cancelled"), TaskStatus.QUEUED);
    await(tasks.cancel(when + "-cancelled"));
    Instant soon = Instant.now().plusSeconds(2);
    enqueue(Task.of("nobody").id(when + "-expired").deadline(soon), TaskStatus.EXPIRED);
    enqueue(Task.of("hang").id(when + "-running").payload(when), TaskStatus.RUNNING);
    enqueue(
        Task.of("nobody")
            .id(when + "-queued")
            .payload(when)
            .priority(-7)
            .retries(3)
            .capabilities(List.of("gpu"))
            .placement(Task.Placement.CAPABILITY)
            .deadline(Instant.parse("2800-01-01T00:00:00Z")),
        TaskStatus.QUEUED);
  }

  private void enqueue(Task.Builder builder, TaskStatus status) throws Exception {
    Task task = builder.build();
    await(tasks.enqueue(task));
    until(() -> await(tasks.get(task.id())).status() == status);
  }

  /**
   * Lets an actor persist two events, save a snapshot, persist a third event, and delete its first
   * event.
   */
  private void write(String plugins, String id, String prefix) throws Exception {
    CompletableFuture<Void> done = new CompletableFuture<>();
    class Diary extends AbstractPersistentActor {
      @Override
      public String persistenceId() {
        return id;
      }

      @Override
      public String journalPluginId() {
        return "mesh.persistence." + plugins + ".journal";
      }

      @Override
      public String snapshotPluginId() {
        return "mesh.persistence." + plugins + ".snapshot-store";
      }

      @Override
      public Receive createReceiveRecover() {
        return receiveBuilder().matchAny(event -> {}).build();
      }

      @Override
      public Receive createReceive() {
        return receiveBuilder()
            .matchEquals(
                "write",
                start -> {
                  persist(prefix + "-1", event -> {});
                  persist(prefix + "-2", event -> saveSnapshot("snapshot of " + prefix));
                })
            .match(SaveSnapshotSuccess.class, it -> persist(prefix + "-3", e -> deleteMessages(1)))
            .match(DeleteMessagesSuccess.class, deleted -> done.complete(null))
            .build();
      }
    }
    ((ExtendedActorSystem) system.classicSystem())
        .systemActorOf(Props.create(Diary.class, () -> new Diary()), id + prefix)
        .tell("write", null);
    await(done);
  }

  private static synchronized void acknowledge(String namespace, String key, long version) {
    try {
      Files.writeString(
          Path.of("acknowledged.txt"),
          "%s %s %d\n".formatted(namespace, key, version),
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void until(Callable<Boolean> condition) throws Exception {
    Instant end = Instant.now().plusSeconds(PATIENCE_SECONDS);
    while (Instant.now().isBefore(end)) {
      try {
        if (condition.call()) {
          return;
        }
      } catch (Exception e) {
        System.out.println("trying again after " + e);
      }
      Thread.sleep(50);
    }
    throw new TimeoutException();
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(UTF_8);
  }

  /** Appends the first letter of each command to a text. */
  private static final class Text implements ReplicatedMachine {
    private String text = "";

    @Override
    public Bytes apply(Bytes command) {
      text += (char) command.at(0);
      return Bytes.EMPTY;
    }

    @Override
    public Bytes query(Bytes query) {
      return Bytes.utf8(text);
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      out.write(utf8(text));
    }

    @Override
    public void readSnapshot(InputStream in) throws IOException {
      text = new String(in.readAllBytes(), UTF_8);
    }
  }
}
