package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.StableCheckpoint;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.InvalidMessageException;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.Notice;
import dev.mesh.protocols.pbft.message.PublicKeys;
import dev.mesh.protocols.pbft.message.Verifier;
import java.util.function.Function;

/**
 * The proof of an epoch's successor.
 *
 * @param certificate the control group's final checkpoint, whose whole state is the change
 */
public record Link(Change change, Certificate certificate) {
  boolean follows(Epoch epoch, Limits limits, Function<Roster, PublicKeys> keys) {
    Bytes digest = StableCheckpoint.digestOf(FinalSnapshot.of(change.toBytes()), limits);
    if (change.epoch() != epoch.number() + 1 || !digest.equals(certificate.vote().digest())) {
      return false;
    }
    try {
      new Verifier(epoch.replicaSet(Epoch.CONTROL), limits, keys.apply(epoch.roster()))
          .checkFinal(certificate);
      return true;
    } catch (InvalidMessageException e) {
      return false;
    }
  }

  Notice toNotice() {
    BinaryWriter out = new BinaryWriter(1024);
    writeTo(out);
    return new Notice(Notice.Kind.LINK, out.done());
  }

  public void writeTo(BinaryWriter out) {
    change.writeTo(out);
    certificate.writeTo(out);
  }

  public static Link readFrom(BinaryReader in) {
    return new Link(Change.readFrom(in), Certificate.readFrom(in));
  }
}
