/**
 * {@code mesh demo}: starts peers on this machine, runs tasks on them and checks the results. Begin
 * with {@link dev.mesh.cli.demo.DemoCommand}.
 */
package dev.mesh.cli.demo;
