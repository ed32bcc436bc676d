package dev.mesh.protocols.decision;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * A proposal that a peer has checked and put to the vote.
 *
 * @param type selects the handler of an approved motion; empty if nobody acts on it
 * @param body any text, usually JSON
 * @param voters the names of the voters, without duplicates
 * @param threshold the share of the voters that must approve: above 0, at most 1
 */
@API(status = API.Status.STABLE)
public record Motion(
    String id,
    Optional<String> type,
    String body,
    List<String> voters,
    double threshold,
    long proposedAtMillis,
    long deadlineMillis) {
  private static final double HUNDRED = 100;
  private static final int FIXED_BYTES = 29;
  private static final int BYTES_PER_TEXT = 4;

  public Motion {
    voters = List.copyOf(voters);
  }

  /**
   * Returns whether this number of approvals meets the threshold. The share of approving voters is
   * rounded to two decimals, so 2 of 3 meets 0.67. A threshold of 1 always requires all voters.
   */
  boolean isCarriedBy(long approvals) {
    return threshold == 1
        ? approvals == voters.size()
        : Math.round(HUNDRED * approvals / voters.size()) / HUNDRED >= threshold;
  }

  /**
   * Returns whether another motion repeats this one. Ignores the proposal time and the deadline,
   * which may differ in a retry.
   */
  boolean isRepeatedBy(Motion other) {
    return type.equals(other.type)
        && body.equals(other.body)
        && voters.equals(other.voters)
        && threshold == other.threshold;
  }

  void writeTo(BinaryWriter out) {
    out.text(id).optionalText(type).text(body).texts(voters);
    out.i64(Double.doubleToLongBits(threshold)).i64(proposedAtMillis).i64(deadlineMillis);
  }

  static Motion readFrom(BinaryReader in) {
    return new Motion(
        in.text(),
        in.optionalText(),
        in.text(),
        in.texts(),
        Double.longBitsToDouble(in.i64()),
        in.i64(),
        in.i64());
  }

  /**
   * Returns the size that counts towards the limits of a table. The size decides which decisions a
   * replica drops, so the formula stays as it is when the binary form changes.
   */
  int bytes() {
    int sum = FIXED_BYTES + bytesOf(id) + bytesOf(body) + type.map(Motion::bytesOf).orElse(0);
    return sum + voters.stream().mapToInt(Motion::bytesOf).sum();
  }

  private static int bytesOf(String text) {
    return BYTES_PER_TEXT + Bytes.utf8(text).length();
  }
}
