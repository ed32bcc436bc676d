package dev.mesh.cli.security;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.KeyFile;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.Done;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.protocols.ShellWords;
import dev.mesh.security.RevokedKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mesh keys}: makes the certificates with which peers prove who they are. */
@Command(
    name = "keys",
    description = "Make the certificates for 'mesh up --secure', and the keys for pBFT.")
public final class KeysCommand {
  @Spec private CommandSpec spec;

  @Option(names = "--json", description = "Print a JSON object.")
  private boolean json;

  @Command(
      name = "init",
      description = "Make a certificate authority (CA), and the key file of the first peer.")
  void init(@Mixin CertificateOptions options) throws GeneralSecurityException, IOException {
    List<String> hosts = options.hosts();
    Duration lifetime = options.lifetime();
    KeyFolder folder = options.folder();
    folder.init();
    Path first = folder.issue(KeyFolder.FIRST, hosts, lifetime);
    print(
        options.json(),
        describe(first)
            .put("authority", folder.authority().toString())
            .put("authorityKey", folder.authorityKey().toString()),
        """
        %s: the key of the CA. Keep it secret; no peer needs it.
        %s: the certificate of the CA. Give it to clients.
        %s: the keys of the first peer. Start it with: mesh up --secure=%s\
        """
            .formatted(
                folder.authorityKey(),
                folder.authority(),
                first,
                ShellWords.path(first.toString())));
  }

  @Command(name = "issue", description = "Make the key file of another peer.")
  void issue(
      @Parameters(paramLabel = "NAME", description = "Name of the peer's machine.") String name,
      @Mixin CertificateOptions options)
      throws GeneralSecurityException, IOException {
    Path file = options.folder().issue(name, options.hosts(), options.lifetime());
    print(
        options.json(),
        describe(file),
        "Copy %s to its machine, and start the peer there with: mesh up --secure=%s"
            .formatted(file, file.getFileName()));
  }

  @Command(
      name = "renew",
      description = "Replace the key file of a peer before its certificate expires.")
  void renew(
      @Parameters(paramLabel = "NAME", description = "Name of the key file, without .pem.")
          String name,
      @Mixin CertificateOptions options)
      throws GeneralSecurityException, IOException {
    Path file = options.folder().renew(name, options.hosts(), options.lifetime());
    print(
        options.json(),
        describe(file),
        "%s is valid until %s. Copy it over the peer's file; the peer needs no restart."
            .formatted(file, KeyFile.read(file).expires()));
  }

  @Command(
      name = "revoke",
      description = "Shut out a stolen key file and all its renewals at all peers, for good.")
  void revoke(
      @Parameters(
              paramLabel = "FILE",
              description = "Your copy of the key file, such as mesh-keys/node-2.pem.")
          Path file,
      @Mixin ClientOptions mesh) {
    KeyFile stolen = KeyFile.read(file);
    if (stolen.chain().size() == 1) {
      throw CliException.wrongUsage(
          "'%s' belongs to the CA, which cannot be revoked; name a peer's key file, or make a new CA"
              .formatted(file));
    }
    String name = RevokedKeys.nameOf(stolen.certificate());
    Reply<Done.Revoked> answer = mesh.operator().revokeKey(name);
    print(mesh.json(), answer.json(), answer.value().message());
  }

  @Command(
      name = "trust",
      description =
          "Print a peer's line for the trust list of pBFT. Makes the peer's key if it has none.")
  void trust(
      @Parameters(index = "0", paramLabel = "NAME", description = "The peer's --name.") String name,
      @Parameters(
              index = "1",
              paramLabel = "HOST:PORT",
              description =
                  "The peer's address, with a port used only for pBFT. For a peer without replicas, give 'client'.")
          String address,
      @Option(
              names = "--data",
              required = true,
              paramLabel = "DIR",
              description = "The peer's data folder.")
          Path data,
      @Option(names = "--json", description = "Print a JSON object.") boolean asJson) {
    try {
      String line = TrustList.line(name, address, SigningKey.in(data).publicKey());
      TrustList.Participant.parse(line);
      print(asJson, Console.MAPPER.createObjectNode().put("line", line), line);
    } catch (IllegalArgumentException e) {
      throw CliException.wrongUsage(
          "'%s %s' is not a name and an address; write them like: a 10.0.0.5:7700"
              .formatted(name, address));
    } catch (StoreException e) {
      throw new CliException(ExitCode.FAILED, e.getMessage());
    }
  }

  private static ObjectNode describe(Path keyFile) {
    return Console.MAPPER
        .createObjectNode()
        .put("file", keyFile.toString())
        .put("expires", KeyFile.read(keyFile).expires().toString());
  }

  private void print(boolean asJson, JsonNode object, String text) {
    Console.of(spec).print(json || asJson, object, text);
  }
}
