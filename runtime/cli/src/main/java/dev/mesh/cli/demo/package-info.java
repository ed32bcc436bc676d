/**
 * {@code mesh demo}: starts peers on this machine, runs tasks on them and checks the results. Begin
 * with {@link dev.mesh.cli.demo.DemoCommand}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.demo;

import org.apiguardian.api.API;
