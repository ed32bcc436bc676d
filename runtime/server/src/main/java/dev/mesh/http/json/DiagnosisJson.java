package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Writes the answer of {@code GET /v1/status}: what is wrong with the mesh. */
public final class DiagnosisJson {
  private DiagnosisJson() {}

  public static ObjectNode write(Diagnosis diagnosis) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    String verdict = diagnosis.status().name().toLowerCase(Locale.ROOT).replace('_', '-');
    json.put("verdict", verdict);
    write(diagnosis.problems(), json.putArray("problems"));
    write(diagnosis.warnings(), json.putArray("warnings"));
    json.put("safeToStopOne", diagnosis.stopRisk().isEmpty());
    diagnosis.stopRisk().ifPresent(why -> json.put("notSafeBecause", why));
    ArrayNode shards = json.putArray("shards");
    new TreeMap<>(diagnosis.shards())
        .forEach((peer, counts) -> write(peer, counts, shards.addObject()));
    return json;
  }

  private static void write(PeerId peer, Map<String, Integer> shards, ObjectNode json) {
    json.put("peer", peer.value());
    for (String type : List.of("ledgers", "hash", "schedules")) {
      json.put(type, shards.getOrDefault(type, 0));
    }
  }

  private static void write(List<Finding> findings, ArrayNode json) {
    for (Finding finding : findings) {
      json.addObject().put("what", finding.what()).put("remedy", finding.remedy());
    }
  }
}
