package dev.mesh.multijvm.page;

import dev.mesh.Mesh;
import dev.mesh.multijvm.support.Browser;
import java.io.IOException;

/** Drives the overview. */
final class OverviewViews extends Views {
  OverviewViews(Browser browser, Mesh mesh, String url) {
    super(browser, mesh, url);
  }

  @Override
  void check() throws IOException {
    look("", "overview", "Peers up");
  }
}
