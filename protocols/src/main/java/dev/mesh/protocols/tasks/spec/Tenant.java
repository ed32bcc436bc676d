package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * The party for which a task runs. Waiting tasks are served in rounds between tenants.
 *
 * @param weight how many of the tenant's tasks a round takes, from 1
 */
public record Tenant(String name, int weight) {

  public void writeTo(BinaryWriter out) {
    out.text(name).u8(weight);
  }

  public static Tenant readFrom(BinaryReader in) {
    return new Tenant(in.text(), in.u8());
  }
}
