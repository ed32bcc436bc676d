package dev.mesh.task.ledger;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.task.Agreement;
import dev.mesh.task.Relations;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskMetadata;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A task with an {@link Agreement}. The ledger keeps it as a task of the kind {@value #KIND}, whose
 * handler submits the runs at the different peers.
 */
public record VerifiedTask(Terms terms, Bytes payload, TaskMetadata metadata) {
  public static final String KIND = "agree";

  private static final String WRAPPED = "wrappedPayload";

  /** The retries of the wrapping task, whose handler fails if the ledger does not answer. */
  private static final int RETRIES = 10;

  /** The settings that each run inherits from the original task, in their stored form. */
  record Terms(
      String kind,
      StoredParts.Peer peer,
      int priority,
      int retries,
      Optional<StoredParts.Limit> limit,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<StoredParts.Times> times) {}

  /** Returns the task that the ledger keeps in the place of {@code task}. */
  public static Task wrap(Task task) {
    Relations all = task.relations();
    Terms terms =
        new Terms(
            task.kind(),
            StoredParts.Peer.of(task.peer()),
            task.priority(),
            task.retries(),
            StoredParts.Limit.of(all),
            StoredParts.Times.of(task.timing()));
    return new Task(
            task.id(),
            KIND,
            new BinaryWriter(256).bytes(JsonValues.write(terms)).bytes(task.payload()).done(),
            Task.of(KIND).peer(),
            task.priority(),
            new Task.Timing(task.timing().notBefore(), task.timing().deadline()),
            new Relations(
                all.after(),
                all.anyEnd(),
                Optional.empty(),
                all.group(),
                all.notifyUrl(),
                Optional.empty()),
            RETRIES)
        .metadata(task.metadata());
  }

  /**
   * Adds a wrapped payload to stored metadata. The ledger keeps a large value only if the payload
   * is its bare reference.
   */
  static Bytes keepIn(Bytes metadata, Bytes wrapped) {
    return JsonValues.write(
        fieldsOf(metadata).put(WRAPPED, Base64.getEncoder().encodeToString(wrapped.toArray())));
  }

  /** Returns the payload that {@link #wrap} has made, wherever it is stored. */
  static Bytes wrappedPayloadOf(TaskContent task) {
    JsonNode kept = fieldsOf(task.readMetadata()).path(WRAPPED);
    return kept.isTextual()
        ? Bytes.wrap(Base64.getDecoder().decode(kept.asText()))
        : task.payload();
  }

  private static ObjectNode fieldsOf(Bytes metadata) {
    return JsonValues.read(metadata.isEmpty() ? Bytes.utf8("{}") : metadata, ObjectNode.class);
  }

  public static VerifiedTask of(TaskContext wrapped) {
    VerifiedTask task = read(Bytes.wrap(wrapped.payload()));
    return new VerifiedTask(task.terms, task.payload, wrapped.metadata());
  }

  public static VerifiedTask read(Bytes wrapped) {
    BinaryReader in = new BinaryReader(wrapped);
    return new VerifiedTask(
        JsonValues.read(in.bytes(), Terms.class), in.bytes(), TaskMetadata.NONE);
  }

  /** Returns the payload of the original task, or the argument if {@link #wrap} did not make it. */
  public static Bytes unwrap(Bytes payload) {
    try {
      return read(payload).payload();
    } catch (BinaryReader.MalformedException | IllegalArgumentException e) {
      return payload;
    }
  }

  public Agreement agreement() {
    return terms.peer().restore().agreement().orElseThrow();
  }

  /**
   * Returns the task for one run. The task avoids the peers in {@code taken}, which already have a
   * run.
   */
  public Task run(String id, Set<PeerId> taken, Optional<Instant> deadline) {
    List<String> avoided =
        Stream.concat(terms.peer().avoided().stream(), taken.stream().map(PeerId::value))
            .sorted()
            .toList();
    return new Task(
        id,
        terms.kind(),
        payload,
        new Task.PeerChoice(
            terms.peer().capabilities(), terms.peer().placement(), avoided, Optional.empty()),
        terms.priority(),
        StoredParts.Times.restore(terms.times(), deadline),
        new Relations(
            List.of(),
            false,
            terms.limit().map(StoredParts.Limit::restore),
            Optional.empty(),
            Optional.empty(),
            Optional.empty()),
        terms.retries(),
        metadata); // without the trace: the span of the wrapping task is the parent
  }
}
