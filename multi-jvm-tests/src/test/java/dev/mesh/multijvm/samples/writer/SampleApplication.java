package dev.mesh.multijvm.samples.writer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.TextNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.Config;
import dev.mesh.Mesh;
import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.Consensus;
import dev.mesh.statemachine.Replicated;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionIdProvider;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.pattern.Patterns;

/**
 * The user's application in a sample: a Pekko extension at each peer, both when the sample is
 * written and when it is opened. It has handlers, state machines and persistent actors, and serves
 * the latter two at {@code sample.port}. A request without a body reads, and any other appends:
 *
 * <ul>
 *   <li>{@code /notebook/raft} and {@code /notebook/pbft}: a {@link Notebook};
 *   <li>{@code /diary/replicated/ID} and {@code /diary/local/ID}: a {@link Diary}.
 * </ul>
 */
public final class SampleApplication extends AbstractExtensionId<SampleApplication>
    implements ExtensionIdProvider, Extension {
  static final String WRITTEN = "written";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @Override
  public SampleApplication lookup() {
    return this;
  }

  @Override
  public SampleApplication createExtension(ExtendedActorSystem system) {
    Cluster.get(system)
        .registerOnMemberUp(() ->
            Mesh.get(Adapter.toTyped(system))
                .ready()
                .thenAcceptAsync(mesh -> new Running(system, mesh).start())
                .exceptionally(failure -> {
                  system.log().error(failure, "The sample's application has not started");
                  return null;
                }));
    return this;
  }

  /** The application in one actor system. Only the HTTP server's thread uses the maps. */
  private static final class Running {
    private final ExtendedActorSystem system;
    private final Mesh mesh;
    private final Config settings;
    private final String phase;
    private final Map<String, CompletionStage<Replicated>> notebooks = new HashMap<>();
    private final Map<String, ActorRef> diaries = new HashMap<>();

    Running(ExtendedActorSystem system, Mesh mesh) {
      this.system = system;
      this.mesh = mesh;
      this.settings = system.settings().config().getConfig("sample");
      this.phase = settings.getString("phase");
    }

    void start() {
      mesh.tasks().handle("order", this::order);
      mesh.tasks().handle("stamp", task -> result("stamped when " + phase));
      mesh.tasks().handle("slow", task -> isWritten() ? new CompletableFuture<>() : result("done"));
      mesh.tasks().handle("broken", task -> isWritten() ? fail() : result("mended"));
      Stream.of(Handlers.values())
          .filter(Handlers::isCompiled)
          .forEach(it -> it.register(mesh, phase));
      mesh.decisions().onApproved("deploy", motion -> {});
      notebooks.put("raft", mesh.replicate("notebook", Notebook::new));
      notebooks.put("pbft", mesh.replicate("signed-notebook", Notebook::new, Consensus.PBFT));
      serve();
    }

    private boolean isWritten() {
      return phase.equals(WRITTEN);
    }

    /** Runs the workflow. Its result says in which phase each step has run. */
    private CompletionStage<byte[]> order(TaskContext task) throws Exception {
      String charge = task.step("charge", String.class, () -> "charged when " + phase);
      String child = new String(task.run(Task.of("stamp")), UTF_8);
      String approval = new String(task.signal("approved"), UTF_8);
      task.sleep(Duration.parse(new String(task.payload(), UTF_8)));
      String address = new String(task.signal("address"), UTF_8);
      String receipt = new String(task.signal("receipt"), UTF_8);
      String ship = task.step("ship", String.class, () -> "shipped when " + phase);
      return result(String.join(", ", charge, child, approval, address, receipt, ship));
    }

    private static CompletionStage<byte[]> result(String text) {
      return CompletableFuture.completedStage(text.getBytes(UTF_8));
    }

    private static CompletionStage<byte[]> fail() {
      return CompletableFuture.failedStage(new PermanentFailure("the card was declined"));
    }

    private void serve() {
      try {
        HttpServer server =
            HttpServer.create(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), settings.getInt("port")),
                0);
        server.createContext("/", this::onRequest);
        server.start();
        system.registerOnTermination(() -> server.stop(0));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private void onRequest(HttpExchange exchange) throws IOException {
      String[] path = exchange.getRequestURI().getPath().split("/", -1);
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      CompletionStage<String> text =
          path[1].equals("diary") ? diary(path[2], path[3], body) : notebook(path[2], body);
      text.whenComplete((answer, failure) ->
          reply(exchange, failure == null ? 200 : 503, failure == null ? answer : failure));
    }

    private CompletionStage<String> diary(String plugins, String id, String message) {
      ActorRef diary =
          diaries.computeIfAbsent(
              plugins + "/" + id, key -> system.actorOf(Diary.props(plugins, id)));
      return Patterns.ask(diary, message, TIMEOUT).thenApply(String.class::cast);
    }

    private CompletionStage<String> notebook(String consensus, String command) {
      return notebooks
          .get(consensus)
          .thenCompose(
              it -> command.isEmpty() ? it.read(Bytes.EMPTY) : it.propose(Bytes.utf8(command)))
          .thenApply(Bytes::asUtf8);
    }

    private static void reply(HttpExchange exchange, int status, Object answer) {
      byte[] json = TextNode.valueOf(answer.toString()).toString().getBytes(UTF_8);
      try (exchange) {
        exchange.sendResponseHeaders(status, json.length);
        exchange.getResponseBody().write(json);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
