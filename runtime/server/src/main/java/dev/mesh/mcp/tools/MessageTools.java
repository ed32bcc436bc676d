package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.swarm.Mailbox;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.wire.WireException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;

/** The tools for the mailboxes of agents. */
final class MessageTools {
  private MessageTools() {}

  static CompletionStage<ObjectNode> send(ToolCall call) {
    String from = call.statedName("from");
    String id =
        from
            + ":"
            + call.text("id")
                .orElseGet(() ->
                    Long.toString(
                        ThreadLocalRandom.current().nextLong(Long.MAX_VALUE), Character.MAX_RADIX));
    String text =
        call.content("message")
            .orElseThrow(() -> WireException.missing("message", "\"the API has changed\""))
            .asUtf8();
    Mailbox.Message message = new Mailbox.Message(id, from, call.mesh.now().toEpochMilli(), text);
    boolean isBroadcast = call.texts("to").contains(ToolCall.ALL);
    Swarm swarm = call.swarm();
    return call.agents("to")
        .thenApply(
            names -> names.stream().filter(name -> !isBroadcast || !name.equals(from)).toList())
        .thenCompose(
            names -> swarm.agents().thenCompose(roster -> deliver(swarm, roster, names, message)));
  }

  /**
   * Delivers a message to each recipient separately. Fails only if no recipient received the
   * message.
   */
  private static CompletionStage<ObjectNode> deliver(
      Swarm swarm, Roster roster, List<String> names, Mailbox.Message message) {
    return Stages.each(
            names,
            name ->
                swarm
                    .updateMailbox(name, it -> it.deliver(message))
                    .handle((mailbox, failure) -> Optional.ofNullable(failure).map(Problem::of)))
        .thenApply(problems -> {
          if (!problems.isEmpty() && problems.stream().allMatch(Optional::isPresent)) {
            throw problems.get(0).orElseThrow();
          }
          ObjectNode json = JsonResponses.object().put("id", message.id());
          ArrayNode delivered = json.putArray("delivered");
          for (int i = 0; i < names.size(); i++) {
            String name = names.get(i);
            problems
                .get(i)
                .ifPresentOrElse(
                    it -> json.withObjectProperty("failed").set(name, it.json()),
                    () -> delivered.add(name));
            if (roster.sessionOf(name).isEmpty()) {
              json.withArrayProperty("away").add(name);
            }
          }
          return json;
        });
  }

  static CompletionStage<ObjectNode> read(ToolCall call) {
    Swarm swarm = call.swarm();
    String name = call.name();
    Set<String> done = Set.copyOf(call.texts("acknowledge"));
    Duration wait = call.waitTime();
    call.audit.countAs(done.isEmpty() ? Audit.Kind.READ : Audit.Kind.WORK);
    return swarm
        .updateMailbox(name, it -> it.acknowledge(done))
        .thenApply(call.audit::changedTo)
        .thenCompose(mailbox ->
            mailbox.messages().isEmpty() && !wait.isZero()
                ? swarm
                    .awaitMessage(name, wait, call.system())
                    .thenCompose(over -> swarm.updateMailbox(name, UnaryOperator.identity()))
                : CompletableFuture.completedStage(mailbox))
        .thenApply(mailbox -> write(name, mailbox));
  }

  private static ObjectNode write(String name, Mailbox mailbox) {
    ObjectNode json = JsonResponses.object().put("agent", name);
    ArrayNode messages = json.putArray("messages");
    for (Mailbox.Message it : mailbox.messages()) {
      messages
          .addObject()
          .put("id", it.id())
          .put("from", it.from())
          .put("sent", Instant.ofEpochMilli(it.sentAtMillis()).toString())
          .put("message", it.text());
    }
    return json;
  }
}
