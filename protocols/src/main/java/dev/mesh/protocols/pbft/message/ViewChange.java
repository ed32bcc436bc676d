package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.util.List;

/**
 * A replica's promise not to vote in any view before {@code view}, together with what it has
 * prepared in the earlier views.
 *
 * @param prepared the replica's latest prepared certificate for each sequence number above the
 *     stable checkpoint, in ascending order
 */
public record ViewChange(
    long view, Certificate stable, List<Certificate> prepared, PeerId signer, Bytes signature)
    implements PbftMessage {

  public static ViewChange sign(
      Bytes groupId, Signatures keys, long view, Certificate stable, List<Certificate> prepared) {
    ViewChange unsigned = new ViewChange(view, stable, prepared, keys.self(), Bytes.EMPTY);
    return new ViewChange(
        view, stable, prepared, keys.self(), keys.sign(unsigned.signedContent(groupId)));
  }

  Bytes signedContent(Bytes groupId) {
    Bytes unsigned = PbftCodec.encode(new ViewChange(view, stable, prepared, signer, Bytes.EMPTY));
    return PbftCodec.beginSigned(groupId, ViewChange.class)
        .i64(view)
        .bytes(Digests.of(unsigned))
        .done();
  }

  @Override
  public void writeTo(BinaryWriter out) {
    stable.writeTo(out.i64(view));
    out.list(prepared, Certificate::writeTo).text(signer.value()).bytes(signature);
  }

  static ViewChange readFrom(BinaryReader in) {
    return new ViewChange(
        in.i64(),
        Certificate.readFrom(in),
        in.list(Certificate::readFrom),
        new PeerId(in.text()),
        in.bytes());
  }
}
