package dev.mesh.http.values;

import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Outlet;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.HeaderChecks;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.http.scope.Reach;
import dev.mesh.http.scope.ValueRights;
import dev.mesh.http.wire.Exchange;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.values.Budget;
import dev.mesh.wire.Refusal;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Moves large values between connections and ledgers, in memory that other requests do not share.
 * Thread-safe.
 */
public final class Transfers {

  private static final long PIECES_AT_ONCE = 8;

  private final ServedPeer mesh;
  private final Executor threads;
  private final Budget reads;

  /**
   * @param threads runs the work that would hold up an event loop
   */
  public Transfers(ServedPeer mesh, Executor threads) {
    this.mesh = mesh;
    this.threads = threads;
    this.reads = new Budget(PIECES_AT_ONCE, threads);
  }

  public List<Route> routes() {
    ScopeRule reads = new Reach(mesh).reads(); // an upload changes no task
    return List.of(
        Route.post("/v1/tasks/{id}/values", this::upload)
            .taking("kind")
            .with(Route.Trait.OWN_BODY)
            .with(Route.Trait.UNCOUNTED)
            .scoped(reads),
        Route.get("/v1/tasks/{id}/values/{name}", this::download)
            .with(Route.Trait.UNCOUNTED)
            .scoped(reads));
  }

  /** Leaves the body in its socket until there is room for all of it, which its name needs. */
  private CompletionStage<Response> upload(Call call) {
    String id = Task.checkId(call.path("id"));
    String kind = call.parameter("kind").map(Task::checkKind).orElse("");
    call.caller().scope().filter(any -> !kind.isEmpty()).ifPresent(it -> it.checkStart(kind));
    Exchange exchange = call.exchange();
    HeaderChecks.checkBody(exchange);
    long length = exchange.bodyLength().orElse((long) LargeValue.MAX_BYTES);
    if (length > LargeValue.MAX_BYTES) {
      throw tooLarge(length + " bytes, ");
    }
    return mesh.values()
        .withRoom(id, length, () -> store(exchange, (int) length, id, kind))
        .thenCompose(it -> new ValueRights(mesh).uploaded(call.caller(), it).thenApply(done -> it))
        .thenApply(it -> Response.of(200, JsonResponses.TYPE, it.reference()));
  }

  private CompletionStage<LargeValue> store(
      Exchange exchange, int maxBytes, String id, String kind) {
    return exchange
        .readLargeBody(maxBytes, tooLarge(""))
        .thenCompose(body -> {
          if (body.isEmpty()) {
            throw Problem.invalid("the value is empty; send its bytes as the body");
          } else if (LargeValue.referredBy(body).isPresent()) {
            checkHasReferences();
          }
          return mesh.values().storeValue(id, kind, body);
        });
  }

  boolean hasReferences() {
    return !mesh.isBelowLevel2();
  }

  /** Answers like a peer of 0.3, so that a client takes the text of a reference as plain data. */
  private void checkHasReferences() {
    // A peer without a majority may not know the level.
    if (!hasReferences() && mesh.isReady()) {
      throw new Problem(
              404,
              "not-found",
              "there is no route for large values yet; finish the upgrade first, so that all peers have 0.4")
          .about(Refusal.ROUTE);
    }
  }

  private static Problem tooLarge(String size) {
    return new Problem(
        413,
        "too-large",
        "the value has %smore than %d bytes; store it elsewhere, and send its name"
            .formatted(size, LargeValue.MAX_BYTES));
  }

  /** Reads the name of a value. */
  public static LargeValue named(String name) {
    return LargeValue.named(name)
        .orElseThrow(() ->
            Problem.invalid(
                "'%.100s' is not the name of a value; give the SHA256-LENGTH of its reference"
                    .formatted(name)));
  }

  private CompletionStage<Response> download(Call call) {
    String id = Task.checkId(call.path("id"));
    LargeValue value = named(call.path("name"));
    checkHasReferences();
    return new ValueRights(mesh)
        .checkRead(call.caller(), id, value)
        .thenCompose(any -> download(id, value));
  }

  /** Reads the last piece first, so that a missing value gets its status. */
  private CompletionStage<Response> download(String id, LargeValue value) {
    return read(
        id,
        value,
        value.pieces() - 1,
        piece ->
            stream(
                200,
                Response.BINARY,
                out -> send(out, id, value, 0, (it, isLast) -> it.toArray())));
  }

  /** Returns a response that ends with the stage of {@code writer}. */
  static Response stream(int status, String type, Function<Outlet, CompletionStage<Void>> writer) {
    return Response.stream(
            type,
            out -> {
              out.breakOnFailure();
              writer
                  .apply(out)
                  .whenComplete((done, failure) -> {
                    if (failure == null) {
                      out.end();
                    } else {
                      out.fail(failure);
                    }
                  });
            })
        .withStatus(status);
  }

  /** Sends the pieces from {@code index} on, each when the client has taken the one before. */
  CompletionStage<Void> send(
      Outlet out, String id, LargeValue value, int index, Encoding encoding) {
    if (index == value.pieces() || out.ended().toCompletableFuture().isDone()) {
      return CompletableFuture.completedStage(null);
    }
    return read(
            id,
            value,
            index,
            piece -> {
              out.write(encoding.next(piece, index == value.pieces() - 1));
              return out;
            })
        .thenCompose(it -> it.drained(0))
        .thenCompose(taken -> send(out, id, value, index + 1, encoding));
  }

  /** Reads a value up to its first byte that is not UTF-8. */
  CompletionStage<Boolean> isText(String id, LargeValue value) {
    Encoding.TextCheck check = new Encoding.TextCheck();
    CompletionStage<Boolean> isText = CompletableFuture.completedStage(true);
    for (int i = 0; i < value.pieces(); i++) {
      int index = i;
      isText =
          isText.thenCompose(soFar ->
              soFar
                  ? read(id, value, index, it -> check.accepts(it, index == value.pieces() - 1))
                  : CompletableFuture.completedStage(false));
    }
    return isText;
  }

  private <T> CompletionStage<T> read(
      String id, LargeValue value, int index, Function<Bytes, T> use) {
    return reads.run(
        1, () -> mesh.values().readPiece(id, value, index).thenApplyAsync(use, threads));
  }
}
