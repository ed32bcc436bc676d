package dev.mesh.multijvm.tally;

import static org.apache.pekko.http.javadsl.server.Directives.complete;
import static org.apache.pekko.http.javadsl.server.Directives.concat;
import static org.apache.pekko.http.javadsl.server.Directives.get;
import static org.apache.pekko.http.javadsl.server.Directives.onSuccess;
import static org.apache.pekko.http.javadsl.server.Directives.path;
import static org.apache.pekko.http.javadsl.server.Directives.post;
import static org.apache.pekko.http.javadsl.server.PathMatchers.segment;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.failures.Failures;
import dev.mesh.peer.Peer;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.statemachine.Replicated;
import java.io.File;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The main class of the application: {@code Tally FILE}, with the settings of this process in the
 * file.
 *
 * <ul>
 *   <li>{@code POST /commands/CLIENT/NUMBER} proposes a command and returns {@code done}, {@code
 *       refused} (it was not and will not be applied) or {@code unknown};
 *   <li>{@code GET /counts/CLIENT} returns how often each command of a client was applied, by a
 *       linearizable read; {@code GET /stale/CLIENT} reads from the nearest replica, which may lag
 *       behind;
 *   <li>{@code GET /self}, {@code GET /leader} and {@code GET /voters} return ids of peers. The
 *       latter two come from the replica of this process, and are empty if it has none;
 *   <li>{@code POST /leave} removes the peer from the mesh and ends the process.
 * </ul>
 */
final class Tally {
  /** Padding that makes commands large, so that logs are compacted. */
  private static final String FILLING = "x".repeat(1024);

  private final Mesh mesh;
  private final Replicated tally;

  private Tally(Mesh mesh, Replicated tally) {
    this.mesh = mesh;
    this.tally = tally;
  }

  public static void main(String[] args) {
    Config config =
        ConfigFactory.parseFile(new File(args[0]))
            .withFallback(ConfigFactory.parseResources("tally.conf"))
            .withFallback(ConfigFactory.load());
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "tally", config);
    Mesh mesh = Mesh.get(system);
    mesh.replicate("tally", TallyMachine::new)
        .thenCompose(tally ->
            Http.get(system)
                .newServerAt("127.0.0.1", config.getInt("tally.port"))
                .bind(new Tally(mesh, tally).route()))
        .whenComplete((bound, failure) -> {
          if (failure != null) {
            system.log().error("The tally cannot start", failure);
            system.terminate();
          }
        });
  }

  private Route route() {
    return concat(
        path(
            segment("commands").slash(segment()).slash(segment()),
            (client, number) -> post(() -> answer(propose(client + " " + number + " " + FILLING)))),
        path(
            segment("counts").slash(segment()),
            client -> get(() -> answer(tally.read(Bytes.utf8(client)).thenApply(Bytes::asUtf8)))),
        path(
            segment("stale").slash(segment()),
            client ->
                get(() -> answer(tally.readStale(Bytes.utf8(client)).thenApply(Bytes::asUtf8)))),
        path("self", () -> get(() -> complete(mesh.self().value()))),
        path("leader", () -> get(() -> complete(tally.leader().map(PeerId::value).orElse("")))),
        path("voters", () -> get(() -> complete(voters()))),
        path("leave", () -> post(this::leave)));
  }

  private static Route answer(CompletionStage<String> text) {
    return onSuccess(text, answer -> complete(answer));
  }

  private CompletionStage<String> propose(String command) {
    return tally.propose(Bytes.utf8(command)).handle((done, failure) -> outcome(failure));
  }

  private static String outcome(Throwable failure) {
    if (failure == null) {
      return "done";
    }
    Throwable cause = Failures.unwrap(failure);
    boolean known =
        cause instanceof ReplicatedLogException refused
            && refused.reason() != ReplicatedLogException.Reason.OUTCOME_UNKNOWN;
    return known ? "refused" : "unknown";
  }

  private String voters() {
    PeerState state = Peer.get(mesh.system()).state();
    return state.directory().groupNamed(tally.name()).flatMap(state::group).stream()
        .flatMap(status -> status.members().voters().stream())
        .map(PeerId::value)
        .collect(Collectors.joining(" "));
  }

  private Route leave() {
    mesh.leave()
        .thenAccept(refusal -> {
          refusal.ifPresent(why -> mesh.system().log().error("Cannot leave: {}", why));
          mesh.system().terminate();
        });
    return complete("leaving");
  }
}
