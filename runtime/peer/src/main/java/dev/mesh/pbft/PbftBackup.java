package dev.mesh.pbft;

import dev.mesh.pbft.link.Ed25519;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.StableCheckpoint;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.InvalidMessageException;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.PublicKeys;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The stable checkpoints of pBFT groups. New groups start from these states if their trust list
 * names the backup. The binary form begins with a digest of the rest.
 *
 * <p>A backup lists the replicas' keys, and {@link #read} checks the signatures against those. A
 * forger could list keys of its own, so {@link #checkSignedBy} compares them with the old trust
 * list. Backups of the first format have neither keys nor signatures. A backup from after a change
 * of the list names its epoch, and counts only with the keys of that epoch.
 */
public final class PbftBackup {
  private static final int UNSIGNED = 1;
  private static final int SIGNED = 2;
  private static final int LATER_EPOCH = 3;

  /** The snapshot of a group's machine after the batch with this sequence number. */
  public record Group(String name, long sequence, Bytes snapshot) {}

  private final Bytes content;

  /** The names of the replicas, to which the snapshots may refer. */
  private final List<PeerId> replicas;

  /** The replicas' public keys; empty if the backup is unsigned. */
  private final Map<PeerId, Bytes> keys;

  private final List<Group> groups;

  private PbftBackup(Bytes content) {
    this.content = content;
    BinaryReader in = new BinaryReader(content);
    int version = in.u8();
    if (version == UNSIGNED) {
      this.replicas = in.list(it -> new PeerId(it.text()));
      this.keys = Map.of();
      this.groups = in.list(it -> new Group(it.text(), it.i64(), it.bytes()));
    } else if (version == SIGNED || version == LATER_EPOCH) {
      Anchor anchor = version == SIGNED ? Anchor.first(GroupIds.readFrom(in)) : Anchor.readFrom(in);
      PublicKeys signers = Ed25519.publicKeysOf(anchor.list());
      this.replicas = anchor.list().replicas();
      this.keys = anchor.list().replicaKeys();
      this.groups =
          in.list(it -> proven(it.text(), StableCheckpoint.readFrom(it), anchor.epoch(), signers));
    } else {
      throw new IllegalArgumentException(
          "it has the format %d; use the build that wrote it".formatted(version));
    }
    in.end();
  }

  private static Group proven(
      String name, StableCheckpoint stable, Epoch epoch, PublicKeys signers) {
    ReplicaSet group = epoch.replicaSet(name);
    if (!stable.isProven(group, Limits.USUAL, signers)) {
      throw new IllegalArgumentException(
          "fewer than %d replicas have signed its state of the pBFT group '%s'; use another backup"
              .formatted(group.weakQuorum(), name));
    }
    return new Group(name, stable.sequence(), ClientTable.machineSnapshotOf(stable.content()));
  }

  /** Makes a backup from the stable checkpoints of groups, given by the groups' names. */
  static PbftBackup of(Anchor anchor, List<Map.Entry<String, StableCheckpoint>> checkpoints) {
    BinaryWriter out = new BinaryWriter(1024);
    if (anchor.epoch().number() == 0) {
      new GroupIds(anchor.list(), anchor.meshName(), anchor.backupDigest()).writeTo(out.u8(SIGNED));
    } else {
      out.u8(LATER_EPOCH).append(anchor.toBytes());
    }
    out.list(checkpoints, (it, to) -> it.getValue().writeTo(to.text(it.getKey())));
    return new PbftBackup(out.done());
  }

  /**
   * Reads a backup's file.
   *
   * @throws IOException if the file is missing or damaged, has another format, or has a state that
   *     fewer than f + 1 of its replicas have signed
   */
  public static PbftBackup read(Path file) throws IOException {
    Bytes bytes = Files.exists(file) ? Bytes.wrap(Files.readAllBytes(file)) : Bytes.EMPTY;
    if (!isIntact(bytes)) {
      throw new IOException(
          "%s is missing or damaged; replace it with an intact copy".formatted(file));
    }
    try {
      return new PbftBackup(content(bytes));
    } catch (IllegalArgumentException e) {
      throw new IOException("%s is refused: %s".formatted(file, e.getMessage()), e);
    } catch (MalformedException | InvalidMessageException e) {
      throw new IOException(
          "%s is malformed (%s); use another backup".formatted(file, e.getMessage()), e);
    }
  }

  private static boolean isIntact(Bytes bytes) {
    return bytes.length() > Digests.BYTES
        && Digests.of(content(bytes)).equals(bytes.slice(0, Digests.BYTES));
  }

  private static Bytes content(Bytes bytes) {
    return bytes.slice(Digests.BYTES, bytes.length() - Digests.BYTES);
  }

  /** Throws unless the new trust list has the old replicas' names, and none of their keys. */
  void checkRestoreWith(TrustList list) {
    if (!replicas.equals(list.replicas())) {
      throw new IllegalArgumentException(
          "the backup has the replicas %s; give the new replicas these names".formatted(replicas));
    }
    List<PeerId> withOldKeys =
        list.participants().values().stream()
            .filter(it -> keys.containsValue(it.key()))
            .map(TrustList.Participant::name)
            .toList();
    if (!withOldKeys.isEmpty()) {
      throw new IllegalArgumentException(
          "%s have keys from before the backup; make new keys with 'mesh keys trust' in new data folders"
              .formatted(withOldKeys));
    }
  }

  /** Throws unless the replicas of the old trust list are those that have signed this backup. */
  void checkSignedBy(TrustList old) {
    if (!isSigned()) {
      throw new IllegalArgumentException(
          "the backup has no signatures; remove the line '%s' only if an earlier release wrote the backup, and you trust the replica from which it came"
              .formatted(TrustList.SIGNED_BY));
    } else if (!keys.equals(old.replicaKeys())) {
      throw new IllegalArgumentException(
          "the backup is not signed by the replicas of the list in the line '%s'; name the list that was in use at the backup, or use another backup"
              .formatted(TrustList.SIGNED_BY));
    }
  }

  boolean isSigned() {
    return !keys.isEmpty();
  }

  public List<Group> groups() {
    return Collections.unmodifiableList(groups);
  }

  Optional<Bytes> snapshotOf(String group) {
    return groups.stream().filter(it -> it.name().equals(group)).map(Group::snapshot).findAny();
  }

  Bytes digest() {
    return Digests.of(content);
  }

  public Bytes toBytes() {
    return new BinaryWriter(Digests.BYTES + content.length())
        .append(digest())
        .append(content)
        .done();
  }
}
