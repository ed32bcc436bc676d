package dev.mesh.protocols.locks;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apiguardian.api.API;

/**
 * The holders and waiters of a lock.
 *
 * @param holders the first {@value #MAX_CLAIMS} holders
 * @param waiting the first {@value #MAX_CLAIMS} waiters, in their order
 * @param owners the owner of each session in {@code holders} and {@code waiting}
 * @param moreHolders the number of holders that are not listed
 * @param moreWaiting the number of waiters that are not listed
 */
@API(status = API.Status.STABLE)
public record LockView(
    String name,
    int permits,
    List<Claim> holders,
    List<Claim> waiting,
    Map<String, String> owners,
    int moreHolders,
    int moreWaiting) {
  /**
   * The maximum number of holders, and of waiters, in a view. This limit keeps a view small enough
   * for one message between peers.
   */
  static final int MAX_CLAIMS = 200;

  /** Creates a view that lists all holders and waiters. */
  public LockView(
      String name,
      int permits,
      List<Claim> holders,
      List<Claim> waiting,
      Map<String, String> owners) {
    this(name, permits, holders, waiting, owners, 0, 0);
  }

  int claims() {
    return holders.size() + waiting.size();
  }

  @API(status = API.Status.INTERNAL)
  public void writeTo(BinaryWriter out) {
    out.text(name).i32(permits).list(holders, Claim::writeTo).list(waiting, Claim::writeTo);
    out.list(owners.entrySet(), (owner, to) -> to.text(owner.getKey()).text(owner.getValue()));
    out.i32(moreHolders).i32(moreWaiting);
  }

  @API(status = API.Status.INTERNAL)
  public static LockView readFrom(BinaryReader in) {
    return new LockView(
        in.text(),
        in.i32(),
        in.list(Claim::readFrom),
        in.list(Claim::readFrom),
        readOwners(in),
        in.i32(),
        in.i32());
  }

  private static Map<String, String> readOwners(BinaryReader in) {
    Map<String, String> owners = new TreeMap<>();
    for (int left = in.count(); left > 0; left--) {
      owners.put(in.text(), in.text());
    }
    return owners;
  }
}
