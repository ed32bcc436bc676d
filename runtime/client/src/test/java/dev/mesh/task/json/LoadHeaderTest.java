package dev.mesh.task.json;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.tasks.messages.WorkerCall.Load;
import dev.mesh.task.json.runs.LoadHeader;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LoadHeaderTest {
  @Test
  void bothPartsAreOptional() {
    for (Load load :
        List.of(new Load(8, 100, "0a1b2c3d"), new Load(1, Heat.UNKNOWN_PERCENT, "ffffffff"))) {
      assertEquals(
          Optional.of(load),
          LoadHeader.parse(LoadHeader.write(load.slots(), load.cpuPercent(), load.instance())));
    }
    assertEquals(Optional.of(new Load(0, 0, "")), LoadHeader.parse("cpu=0"));
    assertEquals(Optional.of(Load.UNKNOWN), LoadHeader.parse(""));
  }

  @Test
  void refusesBadParts() {
    for (String bad :
        List.of(
            "cpu=101",
            "cpu=-1",
            "cpu=0.4",
            "slots=0",
            "slots=1000001",
            "slots=99999999999",
            "slot=1",
            "cpu=1,cpu=1",
            ",")) {
      assertEquals(Optional.empty(), LoadHeader.parse(bad), bad);
    }
  }
}
