package dev.mesh.served;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.Config;
import dev.mesh.Mesh;
import dev.mesh.failures.Failures;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.memory.Memory;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a record to the shared memory when this peer starts, and when a job begins or ends. Also
 * runs the operator's {@link Hook}s for these events. Thread-safe.
 */
final class Milestones {
  private static final Logger LOG = LoggerFactory.getLogger(Milestones.class);
  private static final String NAMESPACE = "mesh";
  private static final String NETWORK = "mesh:network:";
  private static final Duration JOB_TTL = Duration.ofDays(7);
  private static final int START_TRIES = 60;
  private static final int MAX_JOB_CALLS = 16;

  /**
   * Jobs are not recorded while more than this fraction of the shared memory is in use, so that the
   * records never crowd out users' data.
   */
  private static final double MAX_MEMORY_SHARE = 0.5;

  /** The settings that a peer records at its start, by topic. None of them is secret. */
  private static final Map<String, List<String>> RECORDED =
      Map.of(
          "topology",
              List.of("mesh.name", "mesh.zone", "mesh.capabilities", "mesh.seeds", "mesh.expect"),
          "communication",
              List.of(
                  "pekko.remote.artery.transport",
                  "mesh.heartbeat.interval",
                  "mesh.heartbeat.timeout",
                  "mesh.gossip.interval"),
          "consensus",
              List.of(
                  "mesh.replication.groups",
                  "mesh.replication.election-timeout",
                  "mesh.replication.lease-reads",
                  "mesh.replication.replace-after"));

  private final ServedPeer mesh;
  private final Hooks hooks;
  private final AtomicBoolean hasStarted = new AtomicBoolean();
  private final Semaphore jobCalls = new Semaphore(MAX_JOB_CALLS);

  Milestones(ServedPeer mesh, Hooks hooks) {
    this.mesh = mesh;
    this.hooks = hooks;
  }

  /** Records the settings, when the first actor system of this process is ready. */
  void onReady(Mesh ready) {
    if (hasStarted.getAndSet(true)) {
      return;
    }
    Config config = ready.system().settings().config();
    ObjectNode json = newRecord();
    RECORDED.forEach((topic, keys) ->
        keys.forEach(key -> json.withObjectProperty(topic).putPOJO(key, config.getAnyRef(key))));
    recordSettings(ready, json, START_TRIES)
        .thenRunAsync(() -> hooks.afterStart().run(json), Thread::startVirtualThread);
  }

  private static CompletionStage<Void> recordSettings(Mesh peer, ObjectNode json, int triesLeft) {
    return peer.memory(NAMESPACE)
        .put("mesh:settings:" + peer.self(), JsonFields.compact(json))
        .thenAccept(version -> {})
        .exceptionallyCompose(failure -> {
          if (triesLeft == 1) {
            LOG.warn("The settings of this peer are not recorded: {}", Failures.describe(failure));
            return CompletableFuture.completedStage(null);
          }
          return OpenCalls.get(peer.system())
              .after(
                  Duration.ofSeconds(1),
                  (why, uncertain) -> new IllegalStateException(why),
                  () -> recordSettings(peer, json, triesLeft - 1));
        });
  }

  CompletionStage<ObjectNode> begin(String group) {
    ObjectNode json = newRecord().put("job", group);
    json.set("peers", Wire.write(mesh.peers()));
    return record(NETWORK + group, json, hooks.beforeJob());
  }

  CompletionStage<ObjectNode> end(String group, ObjectNode counts) {
    ObjectNode json = newRecord().put("job", group).set("tasks", counts);
    return memory()
        .get(NETWORK + group)
        .thenApply(found ->
            found
                .flatMap(
                    it -> JsonFields.time(Json.readTree(it.value().toArray()), "time", mesh.now()))
                .map(begun -> Duration.between(begun, mesh.now()))
                .filter(length -> !length.isNegative()))
        .thenCompose(length -> {
          length.ifPresent(it -> json.put("duration", it.toString()));
          return mesh.report(length.orElse(Duration.ofMinutes(1)));
        })
        .thenCompose(report ->
            record(
                "mesh:metrics:" + group, json.set("report", report.json(true)), hooks.afterJob()));
  }

  private CompletionStage<ObjectNode> record(String key, ObjectNode json, Hook hook) {
    Memory memory = memory();
    if (!jobCalls.tryAcquire()) {
      throw new Problem(
          429,
          "too-much",
          "%d other jobs begin or end at this peer right now; try again".formatted(MAX_JOB_CALLS));
    }
    return memory
        .usage()
        .thenCompose(usage ->
            usage.share() > MAX_MEMORY_SHARE
                ? CompletableFuture.completedStage(
                    json.put(
                        "warning",
                        "'%s' is not stored, because the shared memory is more than half full"
                            .formatted(key)))
                : memory.put(key, JsonFields.compact(json), JOB_TTL).thenApply(version -> json))
        .thenComposeAsync(hook::run, Thread::startVirtualThread)
        .whenComplete((done, failure) -> jobCalls.release())
        .thenApply(failure -> failure.map(why -> json.put("warning", why)).orElse(json));
  }

  private ObjectNode newRecord() {
    return JsonResponses.object()
        .put("peer", mesh.health().peer())
        .put("time", mesh.now().toString());
  }

  private Memory memory() {
    return mesh.memory(NAMESPACE);
  }
}
