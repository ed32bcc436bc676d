package dev.mesh.cli.migrate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.persistence.Slices;
import dev.mesh.protocols.GroupId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;

/**
 * A task ledger of format 2. It was a persistent actor, so its tasks are recovered from its latest
 * snapshot and its events. Both are in Jackson's CBOR.
 */
final class OldLedger {
  static final String ID_PREFIX = "mesh-task-ledger|";

  private static final ObjectMapper CBOR = new ObjectMapper(new CBORFactory());

  private final String id;
  private final Map<String, OldTask> tasks = new LinkedHashMap<>();
  private final Set<String> forgotten = new LinkedHashSet<>();
  private long snapshotSeqNr;
  private long firstSeqNr = Long.MAX_VALUE;

  private OldLedger(String id) {
    this.id = id;
  }

  /** Returns the persistence ids of the ledgers that a group keeps. */
  static List<String> idsIn(GroupId group, OldDirectory mesh) {
    return IntStream.range(0, mesh.ledgers())
        .filter(ledger -> 1 + ledger * mesh.slicedGroups() / mesh.ledgers() == group.value())
        .mapToObj(ledger -> idOf(ledger, group, mesh.slicedGroups()))
        .toList();
  }

  /** Returns the first id of the form "prefix, ledger, dot, number" that belongs to the group. */
  private static String idOf(int ledger, GroupId group, int slicedGroups) {
    return IntStream.iterate(0, number -> number + 1)
        .mapToObj(number -> ID_PREFIX + ledger + "." + number)
        .filter(id -> Slices.groupOf(id, slicedGroups).equals(group))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Recovers a ledger.
   *
   * @param journals all places where the settings {@code mesh.tasks.journal} and {@code
   *     mesh.tasks.snapshot-store} may have put the ledger
   */
  static OldLedger recover(String id, List<Journal> journals, Summary summary) {
    OldLedger ledger = new OldLedger(id);
    Journal snapshots =
        journals.stream().max(Comparator.comparingLong(it -> it.lastSnapshot(id))).orElseThrow();
    ledger.snapshotSeqNr = snapshots.lastSnapshot(id);
    if (ledger.snapshotSeqNr > 0) {
      ledger.load(ledger.parse(snapshots.snapshot(id, ledger.snapshotSeqNr)));
    }
    List<Journal> withEvents = journals.stream().filter(it -> it.lastEvent(id) > 0).toList();
    withEvents.stream()
        .max(Comparator.comparingLong(it -> it.lastEvent(id)))
        .ifPresent(journal -> journal.replay(id, ledger::apply));
    if (withEvents.size() > 1) {
      summary.note(Summary.Note.LEDGER_SPLIT, id);
    }
    if (ledger.lacksEvents()) {
      summary.note(Summary.Note.LEDGER_ELSEWHERE, id);
    }
    return ledger;
  }

  private boolean lacksEvents() {
    return firstSeqNr != Long.MAX_VALUE && firstSeqNr > snapshotSeqNr + 1;
  }

  Collection<OldTask> tasks() {
    return tasks.values();
  }

  /** Returns the ids of ended tasks that the ledger no longer kept, oldest first. */
  List<String> forgotten() {
    return forgotten.stream().filter(task -> !tasks.containsKey(task)).toList();
  }

  boolean isEmpty() {
    return tasks.isEmpty() && forgotten.isEmpty();
  }

  private void load(JsonNode snapshot) {
    for (JsonNode record : snapshot.required("tasks")) {
      OldTask task = OldTask.ofSnapshot(record);
      tasks.put(task.id(), task);
    }
    snapshot.required("forgotten").forEach(task -> forgotten.add(task.asText()));
  }

  private void apply(Journal.Serialized serialized, long seqNr) {
    firstSeqNr = Math.min(firstSeqNr, seqNr);
    String kind = serialized.manifest().substring(serialized.manifest().indexOf('$') + 1);
    if (seqNr > snapshotSeqNr) {
      apply(kind, parse(serialized));
    } else if (kind.equals("Submitted")) {
      // The snapshot lacks the payloads of ended tasks, but their events may still be there.
      JsonNode event = parse(serialized);
      Optional.ofNullable(tasks.get(event.required("task").required("id").asText()))
          .ifPresent(task -> task.recallPayload(event));
    }
  }

  private void apply(String kind, JsonNode event) {
    switch (kind) {
      case "Submitted" -> {
        OldTask task = OldTask.ofSubmission(event);
        tasks.put(task.id(), task);
      }
      case "Forgotten" -> {
        for (JsonNode task : event.required("ids")) {
          tasks.remove(task.asText());
          forgotten.add(task.asText());
        }
      }
      default -> {
        OldTask task = tasks.get(event.required("id").asText());
        if (task != null) {
          task.apply(kind, event);
        } else if (!lacksEvents()) {
          throw unreadable("an event names the unknown task " + event.get("id"));
        }
      }
    }
  }

  private JsonNode parse(Journal.Serialized value) {
    byte[] bytes = value.bytes().toArray();
    boolean isGzip = bytes.length > 1 && bytes[0] == 0x1f && bytes[1] == (byte) 0x8b;
    try (InputStream in = new ByteArrayInputStream(bytes)) {
      JsonNode parsed = CBOR.readTree(isGzip ? new GZIPInputStream(in) : in);
      if (!parsed.isObject()) {
        throw unreadable("%s is not in CBOR".formatted(value.manifest()));
      }
      return parsed;
    } catch (IOException e) {
      throw unreadable("%s is not in CBOR (%s)".formatted(value.manifest(), e.getMessage()));
    }
  }

  private CliException unreadable(String problem) {
    return new CliException(
        ExitCode.FAILED,
        "the task ledger '%s' cannot be read: %s; check that the old version starts on a copy of the folders, with the default serializer for its ledgers"
            .formatted(id, problem));
  }
}
