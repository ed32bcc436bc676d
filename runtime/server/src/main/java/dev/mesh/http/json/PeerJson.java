package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.body.JsonResponses;
import java.util.Map;

/** Writes peers as JSON. */
public final class PeerJson {
  private static final double NANOS_PER_MILLI = 1e6;

  private PeerJson() {}

  public static ObjectNode write(MeshApi.Peer peer) {
    MeshApi.Liveness liveness = peer.liveness();
    ObjectNode json =
        JsonResponses.object()
            .put("id", peer.id())
            .put("address", peer.address())
            .put("zone", peer.zone())
            .put("status", liveness.status());
    liveness.why().ifPresent(why -> json.put("why", why));
    liveness
        .latency()
        .ifPresent(latency -> json.put("latencyMs", latency.toNanos() / NANOS_PER_MILLI));
    peer.capabilities().forEach(json.putArray("capabilities")::add);
    ObjectNode load = json.putObject("load");
    peer.load().entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .forEach(entry -> load.put(entry.getKey(), entry.getValue()));
    peer.reputation().ifPresent(reputation -> json.put("reputation", reputation));
    peer.neighbours().forEach(json.putArray("neighbours")::add);
    return json;
  }
}
