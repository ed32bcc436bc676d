package dev.mesh.langchain4j.release05;

import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.Map;
import org.junit.jupiter.api.Test;

class HoldersTest {
  @Test
  void aSnapshotKnowsThatItsBudgetHasEnded() {
    Map<String, Object> roots = Map.of("large", new long[Holders.MAX_VALUES + 1]);

    assertFalse(Holders.withShared(roots).isWhole());
  }
}
