package dev.mesh.mcp.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.swarm.Reservations;
import java.util.List;
import org.junit.jupiter.api.Test;

class StoredReservationsTest {
  @Test
  void aReservationOfDataFormat4LastsUntilItsEnd() {
    String json = "{'all':[{'agent':'ann','path':'src','exclusive':true,'untilMillis':9000}]}";
    Reservations stored = JsonValues.read(Bytes.utf8(json.replace('\'', '"')), Reservations.class);
    assertEquals(
        List.of(new Reservations.Reservation("ann", "src", true, 9_000, 0, 0)),
        stored.at(8_999).all());
    assertEquals(Reservations.NONE, stored.at(9_000));
  }
}
