package dev.mesh.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.discovery.FoundingSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PeerAdmissionTest {
  private static final PeerId SELF = new PeerId("a");
  private static final PeerId OTHER = new PeerId("b");
  private static final FoundedMesh MESH = FoundedMesh.by(FoundingSet.of(List.of(SELF, OTHER)));

  private final List<String> warnings = new ArrayList<>();
  private final PeerAdmission admission =
      new PeerAdmission(SELF, MESH, 0, stamps(0, 1), warnings::add);

  @Test
  void doesNotWarnOfStreamsThatANewStampHasOvertaken() {
    assertFalse(admission.isAdmitted(OTHER, 0));
    admission.updateDirectory(stamps(0, 2));
    assertFalse(admission.isAdmitted(OTHER, 1));
    assertTrue(admission.isAdmitted(OTHER, 2));

    assertEquals(List.of(), warnings);
  }

  @Test
  void warnsOfAPeerThatComesBackWithTheRefusedStamp() {
    assertFalse(admission.isAdmitted(OTHER, 0));
    assertFalse(admission.isAdmitted(OTHER, 0));

    assertEquals(1, warnings.size());
    assertTrue(warnings.get(0).contains("the folder of b is an older copy"), warnings.get(0));
  }

  @Test
  void warnsAtOnceOfItsOwnOldFolder() {
    admission.updateDirectory(stamps(1, 1));

    assertTrue(admission.isSilenced());
    assertTrue(warnings.get(0).contains("the folder of a is an older copy"), warnings.get(0));
  }

  private static Directory stamps(long own, long other) {
    Map<PeerId, PeerEntry> peers =
        Map.of(
            SELF, new PeerEntry("a:1", "", PeerStatus.ACTIVE, own),
            OTHER, new PeerEntry("b:1", "", PeerStatus.ACTIVE, other));
    return new Directory(1, 1, new TreeMap<>(peers), new TreeMap<>());
  }
}
