/* Heat in a rod whose ends are held at 0 and 100 degrees: heat CELLS STEPS [PAUSE]
 * It saves its state five times, and resumes from it. PAUSE is the seconds to wait after the first save: time to kill a rank. */
#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static void check(int ok, const char *what) {
    if (ok) return;
    fprintf(stderr, "heat: %s\n", what);
    MPI_Abort(MPI_COMM_WORLD, 1);
}

/* Written beside its place and then renamed, so that the file is always whole. */
static void save(const double *rod, int cells, int step) {
    mkdir("state", 0777);
    FILE *file = fopen("state/rod.new", "wb");
    check(file && fwrite(&step, sizeof step, 1, file) && fwrite(rod, sizeof *rod * cells, 1, file) && !fclose(file)
        && !rename("state/rod.new", "state/rod.bin"), "cannot write state/rod.bin");
}

static int load(double *rod, int cells) {
    int step = 0;
    FILE *file = fopen("state/rod.bin", "rb");
    if (file) check(fread(&step, sizeof step, 1, file) && fread(rod, sizeof *rod * cells, 1, file) && !fclose(file), "state/rod.bin is short");
    return step;
}

int main(int argc, char **argv) {
    int rank, ranks;
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &ranks);
    int cells = argc > 2 ? atoi(argv[1]) : 0, steps = argc > 2 ? atoi(argv[2]) : 0, own = cells / ranks;
    check(own > 0 && cells % ranks == 0 && steps >= 5, "give CELLS, a multiple of the ranks, and at least 5 STEPS");

    double *rod = calloc(cells, sizeof *rod), *now = calloc(own + 2, sizeof *now), *next = calloc(own + 2, sizeof *next);
    int first = load(rod, cells);
    if (first > 0) printf("rank %d resumes at step %d\n", rank, first);
    for (int i = 0; i < own; i++) now[i + 1] = rod[rank * own + i];

    int left = rank > 0 ? rank - 1 : MPI_PROC_NULL, right = rank < ranks - 1 ? rank + 1 : MPI_PROC_NULL;
    for (int step = first + 1; step <= steps; step++) {
        now[0] = 0, now[own + 1] = 100;
        MPI_Sendrecv(now + 1, 1, MPI_DOUBLE, left, 0, now + own + 1, 1, MPI_DOUBLE, right, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
        MPI_Sendrecv(now + own, 1, MPI_DOUBLE, right, 1, now, 1, MPI_DOUBLE, left, 1, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
        for (int i = 1; i <= own; i++) next[i] = now[i] + 0.25 * (now[i - 1] - 2 * now[i] + now[i + 1]);
        double *swap = now;
        now = next, next = swap;
        if (step % (steps / 5) && step < steps) continue;
        MPI_Gather(now + 1, own, MPI_DOUBLE, rod, own, MPI_DOUBLE, 0, MPI_COMM_WORLD);
        if (rank == 0) save(rod, cells, step);
        if (argc > 3 && step == steps / 5) sleep(atoi(argv[3]));
    }

    if (rank == 0) {
        FILE *file = fopen("rod.csv", "w");
        check(file != NULL, "cannot write rod.csv");
        fprintf(file, "cell,temperature\n");
        for (int i = 0; i < cells; i++) fprintf(file, "%d,%.17g\n", i, rod[i]);
        check(!fclose(file), "cannot write rod.csv");
    }
    return MPI_Finalize();
}
