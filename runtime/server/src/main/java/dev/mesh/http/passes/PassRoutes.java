package dev.mesh.http.passes;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.access.AccessControl;
import dev.mesh.http.access.Role;
import dev.mesh.http.access.Tokens;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.HeaderChecks;
import dev.mesh.http.route.Route;
import dev.mesh.http.scope.Reach;
import dev.mesh.http.workflows.StreamRoute;
import dev.mesh.protocols.Bytes;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.calls.ReplyReads;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/**
 * The route that makes a pass, and the routes below {@code /v1/passes} that use one. A pass is a
 * path, so a proxy can offer these routes alone to browsers. They take no token, cookie or
 * certificate, and so any origin may read their answers.
 */
public record PassRoutes(ServedPeer mesh, Passes passes, Duration maxWait) {
  public static final String PATH = "/v1/passes/";

  private static final String TEMPLATE = PATH + "{pass}";
  private static final int PASS_ID_CHARS = 16;
  private static final int MAX_BODY_BYTES = 64 * 1024;

  /** A body up to this size passes even if the server's memory for requests is used up. */
  private static final int SMALL_BODY_BYTES = 4 * 1024;

  /** The answer to a signal. {@code reply} is present if the caller has waited for it. */
  private record Sent(boolean sent, Optional<Bytes> reply) {}

  public List<Route> routes() {
    return List.of(
        Route.post("/v1/tasks/{id}/passes", this::issue)
            .needing(Role.READ)
            .scoped(new Reach(mesh).reads()),
        open(Route.get(TEMPLATE, withPass(this::read))),
        open(Route.post(TEMPLATE, withPass(this::signal)).needing(Role.READ)),
        open(Route.options(TEMPLATE, Route.atOnce(PassRoutes::preflight))));
  }

  /** Mail programs add parameters to links, and the body is read only for a valid pass. */
  private static Route open(Route route) {
    return route
        .with(Route.Trait.PUBLIC)
        .with(Route.Trait.SECRET_PATH)
        .with(Route.Trait.OWN_PARAMETERS)
        .with(Route.Trait.OWN_BODY);
  }

  private CompletionStage<Response> issue(Call call) {
    JsonNode json = call.json();
    Pass.Request asked =
        Wire.parse(
            "a pass", json.isMissingNode() ? JsonResponses.object() : json, Pass.Request.class);
    Pass.Grant grant = asked.grant().checked();
    Duration ttl = asked.checkedTtl();
    CompletionStage<String> task = CompletableFuture.completedStage(Task.checkId(call.path("id")));
    if (grant.signal().isPresent()) { // a pass never exceeds its issuer
      nameSignal(call, grant);
      call.caller().checkRole(Role.WORK);
      task = new Reach(mesh).changeable(call.caller(), call.path("id"));
    }
    return task.thenCompose(id -> passes.issue(call.caller(), id, grant, ttl))
        .thenApply(issued -> {
          namePass(call, issued.path().substring(PATH.length()));
          return JsonResponses.json(201, Wire.write(issued));
        });
  }

  /**
   * Names a pass in the audit log by the start of its hash, which does not give the secret away.
   */
  private static void namePass(Call call, String secret) {
    call.audit().detail("passId", Tokens.hash(secret).substring(0, PASS_ID_CHARS));
  }

  private static void nameSignal(Call call, Pass.Grant grant) {
    grant.signal().ifPresent(call.audit()::about);
    grant.signalId().ifPresent(it -> call.audit().detail("signalId", it));
  }

  private static Response preflight(Call call) {
    call.exchange().allowAnyOrigin();
    return Response.empty(200)
        .withHeader("Access-Control-Allow-Methods", "GET, POST")
        .withHeader("Access-Control-Allow-Headers", "*, Authorization") // * leaves that one out
        .withHeader("Access-Control-Max-Age", "600");
  }

  private Route.Handler withPass(BiFunction<Call, Pass, CompletionStage<Response>> use) {
    return call -> {
      call.exchange().allowAnyOrigin();
      return CompletableFuture.completedStage(call.path("pass"))
          .thenCompose(passes::find)
          .thenCompose(pass -> check(call, pass).thenCompose(valid -> use.apply(call, pass)))
          .exceptionally(failure -> refuse(call, Problem.of(failure)));
    };
  }

  private CompletionStage<Void> check(Call call, Pass pass) {
    call.audit().about(pass.task());
    namePass(call, call.path("pass"));
    nameSignal(call, pass.grant());
    return passes
        .issuerOf(pass)
        .thenCompose(issuer -> {
          call.audit().byPassOf(issuer);
          checkOrigin(call, pass);
          AccessControl.recheck(call.exchange(), () -> passes.issuerOf(pass));
          return passes.checkTask(pass);
        });
  }

  private static void checkOrigin(Call call, Pass pass) {
    Optional<String> origin = call.header("Origin");
    boolean isLinkPage = call.header("Sec-Fetch-Site").equals(Optional.of("same-origin"));
    if (!isLinkPage
        && origin.isPresent()
        && pass.grant().origin().filter(it -> !it.equalsIgnoreCase(origin.get())).isPresent()) {
      throw Problem.forbidden(
          "this pass is not for pages from '%.200s'; ask for one with that origin"
              .formatted(origin.get()));
    }
  }

  private static Response refuse(Call call, Problem problem) {
    if (!accepts(call, "text/html")) {
      throw problem;
    }
    call.audit().ended(JsonResponses.reported(problem));
    return LinkPage.saying(problem.status(), forPeople(problem));
  }

  private static String forPeople(Problem problem) {
    if (problem.retryAfterSeconds().isPresent()) {
      return "The service is busy. Please try again in a moment.";
    } else if (problem.code().equals(Refusal.REJECTED)) {
      return "Your answer was not accepted.";
    }
    return problem.status() == 409
        ? "This request has already been answered, or is closed."
        : "This link is no longer valid.";
  }

  private static boolean accepts(Call call, String type) {
    return call.header("Accept")
        .filter(it -> it.toLowerCase(Locale.ROOT).contains(type))
        .isPresent();
  }

  private CompletionStage<Response> read(Call call, Pass pass) {
    Pass.Grant grant = pass.grant();
    if (grant.signal().isEmpty()) {
      return new StreamRoute(mesh, maxWait).read(call.withPath("id", pass.task()));
    } else if (grant.value().isEmpty() || accepts(call, "text/event-stream")) {
      throw Problem.forbidden("this pass is for a signal; send that with POST");
    }
    return CompletableFuture.completedStage(LinkPage.asking(grant.label().orElse("Confirm")));
  }

  private CompletionStage<Response> signal(Call call, Pass pass) {
    if (pass.grant().signal().isEmpty()) {
      throw Problem.forbidden("this pass is for a stream; read that with GET");
    }
    Optional<Duration> wait = call.waitUpTo(maxWait);
    HeaderChecks.checkBody(call.exchange());
    long length = Math.min(call.exchange().bodyLength().orElse(Long.MAX_VALUE), MAX_BODY_BYTES);
    if (length > SMALL_BODY_BYTES) {
      call.exchange().memory().add(length);
    }
    return call.exchange()
        .readLargeBody((int) length, Pass.tooLarge(MAX_BODY_BYTES))
        .thenCompose(body -> send(call, pass, valueOf(pass, body), wait))
        .thenApply(reply ->
            accepts(call, "text/html")
                ? LinkPage.saying(200, "Thank you. Your answer has been sent.")
                : JsonResponses.json(
                    wait.isPresent() && reply.isEmpty() ? 202 : 200,
                    Wire.write(new Sent(true, reply))));
  }

  private static Bytes valueOf(Pass pass, Bytes body) {
    if (pass.grant().value().isPresent() && !body.isEmpty()) {
      throw Problem.invalid("this pass has the value of its signal; send no body");
    }
    return pass.grant().value().orElseGet(() -> Pass.checkValue(body, MAX_BODY_BYTES));
  }

  private CompletionStage<Optional<Bytes>> send(
      Call call, Pass pass, Bytes value, Optional<Duration> wait) {
    OutgoingSignal signal =
        OutgoingSignal.of(pass.task(), pass.grant().signal().orElseThrow(), value)
            .id(pass.grant().signalId().orElseThrow());
    if (wait.isEmpty()) {
      return mesh.tasks().send(signal, true).thenApply(sent -> Optional.empty());
    }
    ReplyReads replies = (ReplyReads) mesh.tasks();
    return replies
        .sendRequest(signal)
        .thenApply(call.audit()::changedTo)
        .thenCompose(sent -> replies.awaitReply(signal, wait.get()));
  }
}
