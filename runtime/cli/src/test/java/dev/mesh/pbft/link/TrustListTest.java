package dev.mesh.pbft.link;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.TestNode;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Signatures;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TrustListTest {
  private final List<SigningKey> keys = Stream.generate(SigningKey::generate).limit(5).toList();

  @TempDir private Path folder;

  private String lines(int... owners) {
    return IntStream.of(owners)
        .mapToObj(i ->
            TrustList.line("r" + i, "127.0.0.1:" + Ports.free(), keys.get(i).publicKey())
                + " # a comment\n")
        .collect(Collectors.joining());
  }

  private static void assertRefused(String reason, String list) {
    assertHas(reason, assertThrows(IllegalArgumentException.class, () -> TrustList.parse(list)));
  }

  @Test
  void refusesAWrongSizeARepeatedKeyAndAMalformedLine() {
    assertRefused("3f + 1 replicas, not 5", lines(0, 1, 2, 3, 4));
    assertRefused("'twin' appears twice", lines(0, 1, 2) + lines(2).replaceFirst("r2", "twin"));
    assertRefused("mesh keys trust", "a b c");
    assertRefused("no line 'restore:'", "signed-by: a\n" + lines(0, 1, 2, 3));
    assertRefused("several backups", "restore: a\nrestore: b\n" + lines(0, 1, 2, 3));
  }

  @Test
  void theIdOfAGroupDependsOnMeshNameAndReplicasButNotOnAddresses() {
    TrustList list = TrustList.parse(lines(0, 1, 2, 3));
    assertEquals(list.group("m", "g"), TrustList.parse(lines(3, 2, 1, 0)).group("m", "g"));
    for (ReplicaSet other :
        List.of(
            list.group("n", "g"),
            list.group("m", "h"),
            TrustList.parse(lines(0, 1, 2, 4)).group("m", "g"))) {
      assertNotEquals(list.group("m", "g").groupId(), other.groupId());
    }
  }

  @Test
  void bothProvidersMakeAndAcceptTheSameSignatures() {
    TrustList list = TrustList.parse(lines(0, 1, 2, 3));
    PeerId signer = new PeerId("r0");
    Bytes content = Bytes.utf8("content");
    Signatures fast = new Ed25519(list).signingAs(signer, keys.get(0));
    Bytes signature = fast.sign(content);
    for (Signatures provider :
        List.of(fast, new Ed25519(list, Ed25519.jdkProvider()).signingAs(signer, keys.get(0)))) {
      assertEquals(signature, provider.sign(content));
      assertTrue(provider.isValid(signer, content, signature));
      assertFalse(provider.isValid(signer, Bytes.utf8("other"), signature));
      assertFalse(provider.isValid(new PeerId("r1"), content, signature));
      assertFalse(provider.isValid(new PeerId("stranger"), content, signature));
    }
  }

  @Test
  void tlsConnectsOnlyTheOwnersOfListedKeys() throws Exception {
    TrustList list = TrustList.parse(lines(0, 1, 2, 3));
    End honest = End.of(list, keys.get(0));
    assertEquals(new PeerId("r1"), handshake(End.of(list, keys.get(1)), honest));
    for (SigningKey key :
        List.of(keys.get(4), new SigningKey(keys.get(4).privateKey(), keys.get(1).publicKey()))) {
      End impostor = End.of(list, key);
      assertHas(
          "SSLHandshakeException",
          assertThrows(RuntimeException.class, () -> handshake(impostor, honest)));
      assertHas(
          "SSLHandshakeException",
          assertThrows(RuntimeException.class, () -> handshake(honest, impostor)));
    }
  }

  @Test
  void bothEndsRememberARefusedKeyUntilAListedKeyConnects() throws Exception {
    TrustList list = TrustList.parse(lines(0, 1, 2, 3));
    End honest = End.of(list, keys.get(0));
    End unlisted = End.of(list, keys.get(4));
    assertThrows(RuntimeException.class, () -> handshake(unlisted, honest));
    assertTrue(honest.tls().hasRefusedKey());
    handshake(End.of(list, keys.get(1)), honest);
    assertFalse(honest.tls().hasRefusedKey());
    assertThrows(RuntimeException.class, () -> handshake(honest, unlisted));
    assertTrue(honest.tls().hasRefusedKey());
  }

  @Test
  void tellsAReplicaWithANewKeyThatItNeedsAnApproval() {
    TrustList list = TrustList.parse(lines(0, 1, 2, 3));
    PeerId name = new PeerId("r0");
    SigningKey key = keys.get(4);
    assertHas(
        "run 'mesh trust approve' at the replicas",
        assertThrows(IllegalArgumentException.class, () -> new Ed25519(list).signingAs(name, key)));
  }

  @Test
  @Tag("lane2")
  void theStatusNamesARefusedKeyAsTheCauseOfMissingVotes() throws IOException {
    String common =
        TrustList.line("r0", "127.0.0.1:" + Ports.free(), SigningKey.in(folder).publicKey())
            + "\n"
            + lines(1, 2);
    TrustList changed = TrustList.parse(common + lines(4).replaceFirst("r4", "r3"));
    try (TestNode node = start(common + lines(3));
        PbftTransport withNewKey =
            new PbftTransport(
                Contacts.of(changed, new PeerId("r3"), keys.get(4)), "mesh", Optional.empty())) {
      node.mesh();
      await().untilAsserted(() -> assertHas("has refused a key", node.run(1, "status")));
      assertFalse(withNewKey.hasRefusedKey());
    }
  }

  @Test
  void connectsWithEarlierReleasesWhichNameNoKeysInTheHandshake() throws Exception {
    TrustList list = TrustList.parse(lines(0, 1, 2, 3));
    End dialer = End.of(list, keys.get(1));
    End listener = End.of(list, keys.get(0));
    Contacts.Ends asked = new Contacts.Ends(dialer.key(), new PeerId("r0"), listener.key());

    SSLEngine oldListener = listener.tls().newEngine(Optional.empty());
    oldListener.setHandshakeApplicationProtocolSelector(null);
    SSLEngine dialing = dialer.tls().newEngine(Optional.of(asked));
    connect(dialing, oldListener);
    assertEquals(asked, dialer.tls().endsOf(dialing));

    SSLEngine oldDialer = dialer.tls().newEngine(Optional.empty());
    oldDialer.setUseClientMode(true);
    SSLEngine accepted = listener.tls().newEngine(Optional.empty());
    connect(oldDialer, accepted);
    assertEquals(new PeerId("r1"), listener.tls().endsOf(accepted).other());
  }

  private record End(PinnedTls tls, Bytes key) {
    static End of(TrustList list, SigningKey key) {
      return new End(
          new PinnedTls(() -> Contacts.of(list, new PeerId("self"), key)), key.publicKey());
    }
  }

  private static PeerId handshake(End dialer, End listener) throws Exception {
    SSLEngine accepted = listener.tls().newEngine(Optional.empty());
    Contacts.Ends asked = new Contacts.Ends(dialer.key(), new PeerId("other"), listener.key());
    connect(dialer.tls().newEngine(Optional.of(asked)), accepted);
    return listener.tls().endsOf(accepted).other();
  }

  private static void connect(SSLEngine dialing, SSLEngine accepted) {
    EmbeddedChannel server = new EmbeddedChannel(new SslHandler(accepted));
    EmbeddedChannel client = new EmbeddedChannel(new SslHandler(dialing));
    while (!client.outboundMessages().isEmpty()) {
      server.writeInbound(client.outboundMessages().remove());
      while (!server.outboundMessages().isEmpty()) {
        client.writeInbound(server.outboundMessages().remove());
      }
    }
  }

  @Test
  @Tag("lane2")
  void aPeerMakesAPrivateKeyAndStartsOnlyWithAListThatFitsIt() throws IOException {
    assertHas(
        "lacks the line 'r0 HOST:PORT",
        assertThrows(RuntimeException.class, () -> start(lines(0, 1, 2, 3))));
    assertEquals(
        "rw-------",
        PosixFilePermissions.toString(
            Files.getPosixFilePermissions(folder.resolve(SigningKey.FILE))));
    String own =
        TestNode.command(0, "keys trust r0 127.0.0.1:%d --data=%s".formatted(Ports.free(), folder))
            + "\n";
    try (TestNode node = start(own + lines(1, 2, 3))) {
      CompletionStage<?> alone = node.mesh().decisions().get("pbft-any");
      assertHas(
          "may still be applied",
          assertThrows(CompletionException.class, alone.toCompletableFuture()::join));
      assertHas("lacks the votes of [r1, r2, r3]", node.run(1, "status"));
      String backups = folder.resolve("backups").toString();
      node.run(0, "backup --pbft=none", backups);
      assertHas("not all of [unknown]", node.run(1, "backup --pbft=unknown", backups));
    }
    String restoring = own + lines(1, 2, 3) + "restore: other.backup";
    assertHas(
        "other.backup is missing", assertThrows(RuntimeException.class, () -> start(restoring)));
    writeBackup("a", "b", "c", "d");
    assertHas(
        "has the replicas [a, b, c, d]",
        assertThrows(RuntimeException.class, () -> start(restoring)));
    writeBackup("r0", "r1", "r2", "r3");
    assertHas("the 'restore:' line", assertThrows(RuntimeException.class, () -> start(restoring)));
    assertHas(
        "only add clients",
        assertThrows(RuntimeException.class, () -> start(own + lines(1, 2, 4))));
  }

  @Test
  void refusesABackupThatWouldLackAGroupWithData() throws IOException {
    String own =
        TestNode.command(0, "keys trust r0 127.0.0.1:%d --data=%s".formatted(Ports.free(), folder));
    writeBackup("r0", "r1", "r2", "r3");
    try (TestNode node = start(own + "\n" + lines(1, 2, 3) + "restore: other.backup")) {
      node.mesh();
      assertHas("has data of 1 more", node.run(1, "backup", folder.resolve("backups").toString()));
    }
  }

  /** Writes a backup in the first format, which has no signatures. */
  private void writeBackup(String... replicas) throws IOException {
    Bytes content =
        new BinaryWriter(64)
            .u8(1)
            .texts(List.of(replicas))
            .list(List.of("counter"), (name, out) -> out.text(name).i64(1).bytes(Bytes.EMPTY))
            .done();
    Bytes file = new BinaryWriter(64).append(Digests.of(content)).append(content).done();
    Files.write(folder.resolve("other.backup"), file.toArray());
  }

  private TestNode start(String list) throws IOException {
    Path file = Files.writeString(folder.resolve("list"), list);
    return TestNode.start(
        folder,
        "mesh { peer-name = r0, replication.call-timeout = 3s, pbft.trust-list = \"%s\" }"
            .formatted(file));
  }
}
