package dev.mesh.pbft;

import dev.mesh.pbft.link.TrustList;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.message.Digests;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;

/**
 * An epoch in a form from which a participant can start without the epochs before it. The line
 * {@code epoch:} of a trust list, a backup and a data folder each hold one.
 *
 * @param backupDigest the digest of the backup from which epoch 0 has started, if any
 */
record Anchor(String meshName, Optional<Bytes> backupDigest, Epoch epoch) {
  private static final int FORMAT = 1;
  private static final int CHECKSUM_BYTES = 8;

  static Anchor first(GroupIds ids) {
    return new Anchor(
        ids.meshName(),
        ids.backupDigest(),
        Epoch.first(ids.list().toRoster(), name -> ids.replicaSet(name).groupId()));
  }

  Anchor at(Epoch other) {
    return new Anchor(meshName, backupDigest, other);
  }

  TrustList list() {
    return TrustList.of(epoch.roster());
  }

  Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(1024).u8(FORMAT).text(meshName);
    epoch.roster().writeTo(out.optional(backupDigest, (it, to) -> to.bytes(it)));
    out.i64(epoch.number());
    return (epoch.number() == 0 ? out : out.bytes(epoch.id()).texts(epoch.groups())).done();
  }

  static Anchor readFrom(BinaryReader in) {
    int format = in.u8();
    if (format != FORMAT) {
      throw new MalformedException("an epoch has the unknown format " + format);
    }
    String meshName = in.text();
    Optional<Bytes> digest = in.optional(BinaryReader::bytes);
    Roster roster = Roster.readFrom(in);
    long number = in.i64();
    return number == 0
        ? first(new GroupIds(TrustList.of(roster), meshName, digest))
        : new Anchor(
            meshName, digest, Epoch.of(number, in.bytes(), roster, Set.copyOf(in.texts())));
  }

  /** Returns the value of the line {@code epoch:}: the number, and the bytes with a checksum. */
  String toText() {
    Bytes content = toBytes();
    Bytes checksum = Digests.of(content).slice(0, CHECKSUM_BYTES);
    byte[] token = new BinaryWriter(1024).append(content).append(checksum).done().toArray();
    return epoch.number() + " " + Base64.getEncoder().encodeToString(token);
  }

  /**
   * Returns the epoch that a list names, if any.
   *
   * @throws IllegalArgumentException if the line was changed
   */
  static Optional<Anchor> namedIn(TrustList list) {
    return list.epoch().map(text -> parse(text.replaceAll("\\s+", " ")));
  }

  private static Anchor parse(String text) {
    try {
      byte[] token = Base64.getDecoder().decode(text.substring(text.indexOf(' ') + 1));
      Anchor anchor = readFrom(new BinaryReader(Bytes.wrap(token)));
      if (!anchor.toText().equals(text)) {
        throw new MalformedException("the number or the checksum differs");
      }
      return anchor;
    } catch (MalformedException | IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "the line '%s %.20s...' is damaged (%s); copy it unchanged from 'mesh trust list'"
              .formatted(TrustList.EPOCH, text, e.getMessage()),
          e);
    }
  }
}
