package dev.mesh.cli.security;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.client.Reply;
import dev.mesh.client.TextFile;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.client.operator.Trust;
import dev.mesh.failures.Failures;
import dev.mesh.pbft.link.TrustList;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mesh trust}: changes the trust list of pBFT while its groups run. */
@Command(
    name = "trust",
    synopsisSubcommandLabel = "(status | list | next-key | approve | withdraw)",
    description = {
      "Change the replicas and keys of pBFT while its groups run.",
      "Edit the output of 'mesh trust list', start new replicas with that file, and approve it at"
          + " 2f + 1 of the present replicas."
    })
public final class TrustCommand implements Runnable {
  private static final int MAX_LIST_BYTES = 256 * 1024;

  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(), "name an action: status, list, next-key, approve or withdraw");
  }

  @Command(
      name = "status",
      description = "Show the epoch, the approvals of new lists, and the progress of a hand-over.")
  void status(@Mixin ClientOptions mesh) {
    print(mesh, mesh.operator().trust());
  }

  @Command(name = "list", description = "Print the trust list that is in force, as a file.")
  void list(@Mixin ClientOptions mesh) {
    Reply<Trust.Listing> answer = mesh.operator().trustList();
    mesh.print(answer.json(), answer.value().list().stripTrailing());
  }

  @Command(
      name = "next-key",
      description = "Print the peer's line with its next key. Makes that key if the peer has none.")
  void nextKey(@Mixin ClientOptions mesh) {
    Reply<Trust.NextKey> answer = onePeer(mesh).nextPbftKey();
    mesh.print(answer.json(), answer.value().line());
  }

  @Command(
      name = "approve",
      description = "Approve a new trust list in the name of the peer's replica.")
  void approve(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "NEW-LIST", description = "The file with the new list.") Path file) {
    String list = read(file);
    print(mesh, onePeer(mesh).approveTrustList(list));
  }

  @Command(
      name = "withdraw",
      description = "Withdraw the replica's approval of a list that is not yet in force.")
  void withdraw(@Mixin ClientOptions mesh) {
    print(mesh, onePeer(mesh).withdrawApproval());
  }

  /** Refuses several addresses, because a fail-over would act in the name of another replica. */
  private static RemoteOperator onePeer(ClientOptions mesh) {
    if (mesh.hasSeveralPeers()) {
      throw CliException.wrongUsage(
          "this command acts for one participant, but has the addresses of several; name one with --mesh");
    }
    return mesh.operator();
  }

  private static String read(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_LIST_BYTES + 1);
      if (bytes.length > MAX_LIST_BYTES) {
        throw new IOException("it has more than %s bytes".formatted(MAX_LIST_BYTES));
      }
      return TrustList.textOf(TextFile.of(bytes));
    } catch (IllegalArgumentException e) {
      throw CliException.wrongUsage("%s: %s".formatted(file, e.getMessage()));
    } catch (IOException e) {
      throw CliException.wrongUsage(
          "the list %s cannot be read (%s); make it from the output of 'mesh trust list'"
              .formatted(file, Failures.describe(e)));
    }
  }

  private static void print(ClientOptions mesh, Reply<Trust> answer) {
    mesh.print(answer.json(), TrustText.of(answer.value()));
  }
}
