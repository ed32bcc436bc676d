package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.scope.Admission;
import dev.mesh.http.scope.Reach;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Tasks;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.WireException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * One call of a tool: its agent, its arguments, and the mesh. A wrong argument throws a {@link
 * Problem}.
 */
final class ToolCall {
  static final String ALL = "all";
  static final String CURRENT = "current";

  /**
   * The longest time that a tool may wait. MCP clients usually give up after 60 seconds. This limit
   * leaves time to answer within 50 seconds.
   */
  private static final Duration MAX_WAIT = Duration.ofSeconds(45);

  private static final long RENEWAL_MILLIS = 3_000;

  final ServedPeer mesh;
  final Admission admission;
  final Agent agent;
  final Audit audit;
  final ObjectNode arguments;
  private Optional<CompletionStage<String>> session = Optional.empty();

  ToolCall(ServedPeer mesh, Admission admission, Agent agent, Audit audit, ObjectNode arguments) {
    this.admission = admission;
    this.audit = audit;
    this.mesh = mesh;
    this.agent = agent;
    this.arguments = arguments;
  }

  ClassicActorSystemProvider system() {
    return mesh.system();
  }

  Caller caller() {
    return agent.caller();
  }

  Reach reach() {
    return new Reach(mesh);
  }

  /** Checks the role for a call that changes something, and lets the audit log have the call. */
  void beginChange(Role needed) {
    audit.countAs(Audit.Kind.CHANGE);
    caller().checkRole(needed);
  }

  /** Returns the kind of a task that names none: the token's only one, or one that no peer runs. */
  String defaultKind() {
    return caller()
        .scope()
        .map(it -> it.limits().onlyKinds())
        .filter(kinds -> kinds.size() == 1)
        .map(kinds -> kinds.get(0))
        .orElse(Agent.prefixOf(caller()) + "agent");
  }

  /**
   * Renews the agent's lease, and notes the call. If that fails, the tools that need no lease still
   * work.
   */
  CompletionStage<?> renewLease() {
    return agent.mayHoldLease()
        ? session()
            .thenCompose(id ->
                new Swarm(agent.swarm(), mesh)
                    .presence()
                    .noteCall(name(), id, agent.sendsHeartbeats()))
            .toCompletableFuture()
            .handle((id, failure) -> null)
            .completeOnTimeout(null, RENEWAL_MILLIS, TimeUnit.MILLISECONDS)
        : CompletableFuture.completedStage(null);
  }

  /** Returns the agent's renewed session. Fails if the agent has no name, or the swarm is full. */
  synchronized CompletionStage<String> session() {
    if (session.isEmpty()) {
      session = Optional.of(new Swarm(agent.swarm(), mesh).renew(name(), agent.lease()));
    }
    return session.get();
  }

  String name() {
    return agent
        .name()
        .orElseThrow(() ->
            Problem.invalid(
                "this call needs your name as an agent; add ?agent=NAME to the server's URL, or start 'mesh mcp --agent NAME'"));
  }

  /**
   * Returns the caller's name as given in {@code argument}, or the agent's name if the argument is
   * missing.
   */
  String statedName(String argument) {
    return agent.caller().actingAs(text(argument).map(this::resolve)).orElseGet(this::name);
  }

  /** Reads an argument that is "all", one name, or a list of names. */
  CompletionStage<List<String>> agents(String argument) {
    List<String> names = texts(argument);
    return names.isEmpty() || names.equals(List.of(ALL))
        ? swarm().agents().thenApply(roster -> List.copyOf(roster.sessions().keySet()))
        : CompletableFuture.completedStage(names.stream().map(this::resolve).distinct().toList());
  }

  String resolve(String name) {
    return name.equals(CURRENT) ? name() : Roster.checkName("an agent", name);
  }

  /**
   * Returns the swarm that the call is about. The agent's lease stays in the swarm that the agent
   * belongs to, even if the call names another swarm.
   */
  Swarm swarm() {
    String id = text("swarmId").filter(it -> !it.equals(CURRENT)).orElse(agent.swarm());
    return new Swarm(Agent.checkSwarm(caller(), id), mesh);
  }

  Tasks tasks() {
    return mesh.tasks();
  }

  Optional<String> text(String argument) {
    return JsonFields.text(arguments, argument);
  }

  String required(String argument, String example) {
    return text(argument).orElseThrow(() -> WireException.missing(argument, '"' + example + '"'));
  }

  /** Reads a list of strings. A single string counts as a list. */
  List<String> texts(String argument) {
    return arguments.path(argument).isTextual()
        ? text(argument).stream().toList()
        : JsonFields.texts(arguments, argument);
  }

  /** Reads a string, or the JSON text of any other value. */
  Optional<Bytes> content(String argument) {
    return JsonFields.bytes(arguments, argument);
  }

  /** Reads a duration like "30s", or a whole number of {@code unit}s. */
  Optional<Duration> duration(String argument, TimeUnit unit) {
    String text = arguments.path(argument).asText("");
    if (text.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        text.matches("\\d{1,9}")
            ? Duration.of(Long.parseLong(text), unit.toChronoUnit())
            : JsonFields.duration(argument, text));
  }

  Duration waitTime() {
    return limited(duration("wait", TimeUnit.SECONDS).orElse(Duration.ZERO));
  }

  /**
   * Shortens a wait, so that the wait ends before the client times out and before the agent's lease
   * expires.
   */
  Duration limited(Duration wait) {
    return Collections.min(List.of(wait, MAX_WAIT, agent.lease().dividedBy(2)));
  }
}
