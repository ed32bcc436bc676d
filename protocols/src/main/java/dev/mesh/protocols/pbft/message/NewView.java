package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The primary's proof that a view may begin: the VIEW-CHANGEs of a quorum. Every replica computes
 * from them what the primary must propose first.
 */
public record NewView(long view, List<ViewChange> viewChanges, Bytes signature)
    implements PbftMessage {
  public static NewView sign(
      Bytes groupId, Signatures keys, long view, List<ViewChange> viewChanges) {
    return new NewView(
        view,
        viewChanges,
        keys.sign(new NewView(view, viewChanges, Bytes.EMPTY).signedContent(groupId)));
  }

  /** Returns the latest stable checkpoint that the quorum knows. */
  public Certificate stable() {
    return viewChanges.stream()
        .map(ViewChange::stable)
        .max(Comparator.comparingLong(Certificate::sequence))
        .orElseThrow();
  }

  /**
   * Returns the digests that the primary must propose, by sequence number (the set O in §4.4 of the
   * paper). The certificate of the highest view wins, and null requests fill the gaps.
   */
  public NavigableMap<Long, Bytes> carriedOver() {
    NavigableMap<Long, Vote> highest = new TreeMap<>();
    for (ViewChange viewChange : viewChanges) {
      for (Certificate prepared : viewChange.prepared()) {
        highest.merge(prepared.sequence(), prepared.vote(), (a, b) -> a.view() >= b.view() ? a : b);
      }
    }
    NavigableMap<Long, Bytes> digests = new TreeMap<>();
    for (long sequence = stable().sequence() + 1;
        highest.ceilingKey(sequence) != null;
        sequence++) {
      Vote vote = highest.get(sequence);
      digests.put(sequence, vote == null ? RequestBatch.NULL.digest() : vote.digest());
    }
    return digests;
  }

  Bytes signedContent(Bytes groupId) {
    Bytes unsigned = PbftCodec.encode(new NewView(view, viewChanges, Bytes.EMPTY));
    return PbftCodec.beginSigned(groupId, NewView.class)
        .i64(view)
        .bytes(Digests.of(unsigned))
        .done();
  }

  @Override
  public void writeTo(BinaryWriter out) {
    out.i64(view).list(viewChanges, ViewChange::writeTo).bytes(signature);
  }

  static NewView readFrom(BinaryReader in) {
    return new NewView(in.i64(), in.list(ViewChange::readFrom), in.bytes());
  }
}
