package dev.mesh.pbft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.pbft.link.Ed25519;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.StableCheckpoint;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.Vote;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the checks of a backup at the start of a restored participant. */
class PbftBackupTest {
  private static final Bytes STATE = Bytes.utf8("state");
  private static final String SIGNED_BY = "signed-by: old-list";

  private final List<SigningKey> oldKeys = generateKeys();
  private final List<SigningKey> newKeys = generateKeys();

  @TempDir private Path folder;

  @BeforeEach
  void keepTheOldList() throws IOException {
    Files.writeString(folder.resolve("old-list"), lines(oldKeys) + "restore: long-gone.backup");
  }

  @Test
  void restoresWhatFPlusOneOldReplicasHaveSigned() throws IOException {
    write(signed(oldKeys, 2));
    assertEquals(
        List.of(new PbftBackup.Group("counter", 128, STATE)), restore(newKeys, SIGNED_BY).groups());
    assertEquals(Optional.of(STATE), restore(newKeys, "").snapshotOf("counter"));
  }

  @Test
  void refusesTheWordOfOneReplica() throws IOException {
    write(signed(oldKeys, 1));
    assertRefused("fewer than 2 replicas have signed", newKeys, "");
  }

  @ParameterizedTest
  @CsvSource({"state, stale", "counter, counted"})
  void refusesAChangedStateOrName(String from, String to) throws IOException {
    String content = new String(signed(oldKeys, 3).toArray(), StandardCharsets.ISO_8859_1);
    write(Bytes.wrap(content.replace(from, to).getBytes(StandardCharsets.ISO_8859_1)));
    assertRefused("fewer than 2 replicas have signed", newKeys, "");
  }

  @Test
  void refusesSignaturesWithKeysThatTheOldListLacks() throws IOException {
    write(signed(generateKeys(), 3));
    assertRefused("not signed by the replicas of the list", newKeys, SIGNED_BY);
    assertRefused("missing-list cannot be read", newKeys, "signed-by: missing-list");
  }

  @Test
  void refusesAnOldKeyUnderAnyName() throws IOException {
    write(signed(oldKeys, 3));
    assertRefused("[r0, r1, r2, r3] have keys from before", oldKeys, SIGNED_BY);
    List<SigningKey> mixed =
        List.of(newKeys.get(0), oldKeys.get(3), newKeys.get(2), newKeys.get(3));
    assertRefused("[r1] have keys from before", mixed, "");
  }

  @Test
  void restoresAnUnsignedBackupUnlessTheListAsksForSignatures() throws IOException {
    Bytes content =
        new BinaryWriter(64)
            .u8(1)
            .texts(List.of("r0", "r1", "r2", "r3"))
            .list(List.of("counter"), (name, out) -> out.text(name).i64(5).bytes(STATE))
            .done();
    write(content);
    PbftBackup backup = restore(oldKeys, "");
    assertEquals(Optional.of(STATE), backup.snapshotOf("counter"));
    assertEquals(Digests.of(content), backup.digest(), "restored groups keep their ids");
    assertRefused("has no signatures", newKeys, SIGNED_BY);
  }

  @Test
  void refusesAnUnknownFormatAndMalformedContent() throws IOException {
    write(new BinaryWriter(1).u8(4).done());
    assertRefused("has the format 4", newKeys, "");
    write(signed(oldKeys, 3).slice(0, 100));
    assertRefused("is malformed", newKeys, "");
  }

  private static List<SigningKey> generateKeys() {
    return Stream.generate(SigningKey::generate).limit(4).toList();
  }

  private static String lines(List<SigningKey> keys) {
    return IntStream.range(0, keys.size())
        .mapToObj(
            i -> TrustList.line("r" + i, "[::1]:" + (7700 + i), keys.get(i).publicKey()) + "\n")
        .collect(Collectors.joining());
  }

  /** Returns the content of a backup that the first {@code signers} replicas have signed. */
  private static Bytes signed(List<SigningKey> keys, int signers) {
    TrustList list = TrustList.parse(lines(keys));
    GroupIds ids = new GroupIds(list, "mesh", Optional.of(Digests.of(Bytes.utf8("earlier"))));
    Bytes snapshot = new BinaryWriter(64).bytes(STATE).done();
    Vote vote = new Vote(Phase.CHECKPOINT, 0, 128, Digests.of(Digests.of(snapshot))); // one chunk
    Bytes groupId = ids.replicaSet("counter").groupId();
    List<SignedVote> votes =
        IntStream.range(0, signers)
            .mapToObj(i ->
                vote.sign(
                    groupId, new Ed25519(list).signingAs(list.replicas().get(i), keys.get(i))))
            .toList();
    StableCheckpoint stable = new StableCheckpoint(Certificate.of(vote, votes), snapshot);
    BinaryWriter out = new BinaryWriter(1024).u8(2);
    ids.writeTo(out);
    return out.list(List.of(stable), (it, to) -> it.writeTo(to.text("counter"))).done();
  }

  private void write(Bytes content) throws IOException {
    Bytes file = new BinaryWriter(1024).append(Digests.of(content)).append(content).done();
    Files.write(folder.resolve("pbft.backup"), file.toArray());
  }

  private PbftBackup restore(List<SigningKey> keys, String extraLine) {
    TrustList list = TrustList.parse(lines(keys) + "restore: pbft.backup\n" + extraLine);
    return PbftSettings.readBackup(list, folder.resolve("list")).orElseThrow();
  }

  private void assertRefused(String reason, List<SigningKey> keys, String extraLine) {
    String actual =
        assertThrows(IllegalArgumentException.class, () -> restore(keys, extraLine)).getMessage();
    assertTrue(actual.contains(reason), actual);
  }
}
