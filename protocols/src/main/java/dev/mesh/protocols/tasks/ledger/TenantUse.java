package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * The open tasks of one tenant and kind.
 *
 * @param bytes their size without their histories
 */
public record TenantUse(String kind, String tenant, long tasks, long bytes) {

  public TenantUse plus(long moreTasks, long moreBytes) {
    return new TenantUse(kind, tenant, tasks + moreTasks, bytes + moreBytes);
  }

  public void writeTo(BinaryWriter out) {
    out.text(kind).text(tenant).i64(tasks).i64(bytes);
  }

  public static TenantUse readFrom(BinaryReader in) {
    return new TenantUse(in.text(), in.text(), in.i64(), in.i64());
  }
}
