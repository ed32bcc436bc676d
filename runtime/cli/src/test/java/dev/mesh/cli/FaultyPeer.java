package dev.mesh.cli;

import dev.mesh.Mesh;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.groups.link.EventLoop;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.server.PeerServer;
import dev.mesh.task.Task;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A process like {@code mesh up} that causes a fault in itself when its peer has started. */
@Command(name = "up")
final class FaultyPeer extends UpCommand {
  static final String STARTED = "the fault comes now";
  static final String HANGS = "the handler hangs";

  enum Fault {
    HANDLER_HANGS,
    ERROR_IN_ACTORS,
    ERROR_IN_REPLICAS,
    ERROR_AT_START,
    ACTORS_END,
    HTTP_ENDS,
    NO_MEMORY,
    STORE_FAILS
  }

  @Option(names = "--fault")
  private Fault fault;

  public static void main(String[] args) {
    System.exit(new CommandLine(new FaultyPeer()).execute(args));
  }

  @Override
  protected void onStarted(MeshNode node) {
    Mesh mesh = node.mesh().orElseThrow();
    System.out.println(STARTED);
    switch (fault) {
      case HANDLER_HANGS -> hang(mesh.ready().toCompletableFuture().join());
      case ERROR_IN_ACTORS -> overflow(mesh.system().executionContext());
      case ERROR_IN_REPLICAS -> overflow(EventLoop.of(mesh.system()).join());
      case ERROR_AT_START -> throw new NoClassDefFoundError("Missing");
      case ACTORS_END -> mesh.system().terminate();
      case HTTP_ENDS -> ((PeerServer) field(node, "server")).http().stop();
      case NO_MEMORY -> new Thread(() -> Arrays.fill(new long[1 << 30], 1)).start();
      case STORE_FAILS -> failStore(mesh.ready().toCompletableFuture().join());
    }
  }

  private static void hang(Mesh mesh) {
    mesh.tasks()
        .handle(
            "hang",
            task -> {
              System.out.println(HANGS);
              return new CompletableFuture<>();
            });
    mesh.tasks().enqueue(Task.of("hang"));
  }

  private static void overflow(Executor threads) {
    threads.execute(() -> {
      throw new StackOverflowError();
    });
  }

  /** Puts the store into the state after a failed fsync, and then writes a value. */
  private static void failStore(Mesh mesh) {
    Object writer = field(StoreExtension.get(mesh.system()).store(), "groupCommit");
    try {
      Method stop = writer.getClass().getDeclaredMethod("stopWriting", Throwable.class);
      stop.setAccessible(true);
      stop.invoke(writer, new IllegalStateException("the disk is gone"));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
    mesh.memory("default").put("key", new byte[1]);
  }

  private static Object field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field.get(owner);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
