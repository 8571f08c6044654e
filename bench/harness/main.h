// The benches that start real servers are one program, bench_servers, so that the headers which all of them need are
// read once in a build. It runs as the one whose name it is called by: build/release/bin/bench_latency is a link to it.
#pragma once

int bench_cold(int argc, char** argv);
int bench_compare(int argc, char** argv);
int bench_fill(int argc, char** argv);
int bench_group(int argc, char** argv);
int bench_idle(int argc, char** argv);
int bench_isolation(int argc, char** argv);
int bench_latency(int argc, char** argv);
int bench_readers(int argc, char** argv);
int bench_realistic(int argc, char** argv);
int bench_soak(int argc, char** argv);
int bench_storm(int argc, char** argv);
int bench_throughput(int argc, char** argv);
