package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.operator.PeerInfo;
import dev.mesh.metrics.Backlog;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.activity.KindWorker;
import dev.mesh.protocols.tasks.activity.Minute;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskCounts.Kind;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Chooses the kinds for an answer of {@code GET /v1/activity}, and writes that answer. */
public final class ActivityJson {
  private final Kind all;
  private final SortedMap<String, Kind> shown = new TreeMap<>();
  private final int moreKinds;

  /** An idle ledger keeps the bids of peers that have gone, so the answer leaves these out. */
  private final Set<String> presentPeers;

  public ActivityJson(TaskCounts counts, String prefix, List<PeerInfo> peers) {
    List<Kind> wanted = counts.kinds().stream().filter(it -> it.name().startsWith(prefix)).toList();
    Backlog backlog =
        Backlog.of(new TaskCounts(wanted, counts.retention()), KindActivity.MAX_KINDS);
    backlog.busiest().forEach(kind -> shown.put(kind.name(), kind));
    all = Backlog.sum(counts.kinds());
    moreKinds = backlog.others().size();
    presentPeers = PeerInfo.presentAmong(peers);
  }

  /** Returns the busiest kinds that have the prefix, in alphabetical order. */
  public List<String> shownKinds() {
    return List.copyOf(shown.keySet());
  }

  /** Writes the answer, given the activity of the {@link #shownKinds}. */
  public ObjectNode write(List<KindActivity> activities, List<String> paused) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.set("all", Wire.write(CountsJson.nameless(all)));
    paused.forEach(json.putArray("paused")::add);
    ArrayNode kinds = json.putArray("kinds");
    activities.forEach(it -> write(it, kinds.addObject()));
    return json.put("moreKinds", moreKinds);
  }

  private void write(KindActivity activity, ObjectNode json) {
    json.put("kind", activity.kind());
    json.set("counts", Wire.write(CountsJson.nameless(shown.get(activity.kind()))));
    json.put("completedPerMinute", Math.round(activity.completedPerMinute() * 10) / 10.0);
    ArrayNode workers = json.putArray("workers");
    activity.workers().stream()
        .limit(KindWorker.MAX_SHOWN)
        .filter(it -> it.isOutside() || it.running() > 0 || presentPeers.contains(it.name()))
        .forEach(it -> write(it, workers.addObject()));
    json.put("moreWorkers", activity.workers().size() > KindWorker.MAX_SHOWN);
    writeHour(activity, json.putObject("lastHour"));
  }

  private static void write(KindWorker worker, ObjectNode json) {
    json.put("name", worker.name())
        .put("outside", worker.isOutside())
        .put("running", worker.running());
  }

  private static void writeHour(KindActivity activity, ObjectNode json) {
    List<Minute> hour = activity.hour();
    json.put("from", Instant.ofEpochMilli(hour.get(0).number() * Minute.MILLIS).toString());
    activity.openByMinute().forEach(json.putArray("open")::add);
    for (Minute it : hour) {
      json.withArrayProperty("completed").add(it.completed());
      json.withArrayProperty("failed").add(it.failed());
      json.withArrayProperty("runs").add(it.runs());
      json.withArrayProperty("meanRunMs").add(it.runMillis() / Math.max(1, it.runs()));
      json.withArrayProperty("longestRunMs").add(it.longestRunMillis());
    }
  }
}
