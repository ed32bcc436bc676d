package dev.mesh.cli.operations;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.client.operator.SealState;
import dev.mesh.wire.Wire;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code mesh unseal}: undoes the stop of {@code mesh backup --final}. */
@Command(
    name = "unseal",
    description =
        "Let the mesh start tasks and take writes again after 'mesh backup --final'. That backup lacks all later writes.")
public final class UnsealCommand implements Callable<Integer> {
  @Mixin private ClientOptions mesh;

  @Override
  public Integer call() {
    SealState state = new RemoteOperator(mesh.client()).unseal();
    mesh.print(
        Wire.write(state),
        "the mesh starts tasks and takes writes again; no backup so far is final");
    return ExitCode.DONE;
  }
}
