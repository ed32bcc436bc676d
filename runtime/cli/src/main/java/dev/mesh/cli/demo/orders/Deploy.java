package dev.mesh.cli.demo.orders;

import dev.mesh.workflow.Workflows;
import java.net.URI;
import java.net.http.HttpClient;

/** A version of the shop's code, with the addresses of its partners. */
public record Deploy(URI warehouse, URI bank, boolean hasTypo) {
  /** Replaces the handler of orders at the peer with this name. */
  public void install(Workflows workflows, String peer) {
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    workflows.handle(
        OrderSaga.KIND,
        new OrderSaga(
            new PartnerClient(http, warehouse, peer),
            new PartnerClient(http, bank, peer),
            hasTypo));
  }
}
