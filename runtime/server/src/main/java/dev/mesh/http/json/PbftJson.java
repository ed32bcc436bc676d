package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.events.Offence;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.PbftStatus;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.StatusReport;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Writes pBFT groups and evidence as JSON. */
public final class PbftJson {
  private PbftJson() {}

  public static ObjectNode write(String name, PbftStatus status, Set<PeerId> knownFaulty) {
    ObjectNode json =
        JsonResponses.object()
            .put("group", Digests.hex(status.group().groupId()))
            .put("name", name)
            .put("protocol", "pbft");
    status.primary().ifPresent(primary -> json.put("primary", primary.value()));
    StatusReport own = status.own();
    json.put("view", own.view())
        .put("viewChanges", own.view())
        .put("commit", own.committed())
        .put("applied", own.executed())
        .put("checkpoint", own.stable())
        .put("tolerates", Math.max(0, status.tolerance(knownFaulty)))
        .put("hasQuorum", status.tolerance(Set.of()) >= 0);
    ArrayNode members = json.putArray("members");
    for (PeerId replica : status.group().replicas()) {
      Optional<StatusReport> report = Optional.ofNullable(status.reports().get(replica));
      ObjectNode member =
          members
              .addObject()
              .put("id", replica.value())
              .put("role", status.primary().equals(Optional.of(replica)) ? "primary" : "backup")
              .put("voter", report.flatMap(StatusReport::recovery).isEmpty())
              .put("reachable", report.isPresent())
              .put("faulty", knownFaulty.contains(replica));
      report.ifPresent(it -> member.put("applied", it.executed()));
    }
    return json;
  }

  public static ArrayNode write(List<Offence.Sighting> evidence) {
    ArrayNode json = JsonNodeFactory.instance.arrayNode();
    for (Offence.Sighting sighting : evidence) {
      Offence offence = sighting.offence();
      json.addObject()
          .put("kind", offence.kind().name().toLowerCase(Locale.ROOT))
          .put("accused", offence.accused().value())
          .put("reporter", sighting.reporter().value())
          .put("time", sighting.time().truncatedTo(ChronoUnit.SECONDS).toString())
          .put("verified", sighting.isVerified())
          .put("detail", offence.detail())
          .put("proofBase64", Base64.getEncoder().encodeToString(offence.proof().toArray()));
    }
    return json;
  }
}
