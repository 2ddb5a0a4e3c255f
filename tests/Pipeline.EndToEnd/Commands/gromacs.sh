#!/usr/bin/env bash
# A staged GROMACS run is killed after a checkpoint. It resumes only if its open log and trajectory were saved, too.
# The arguments start Pipeline's command line.
set -euxo pipefail
exec < /dev/null
cli=("$@")
top=$PWD
mkdir bin direct killed
ln -s /usr/bin/mpiexec.openmpi bin/mpiexec
export PATH=$top/bin:$PATH

cat > water.top <<'TOPOLOGY'
#include "oplsaa.ff/forcefield.itp"
#include "oplsaa.ff/spc.itp"
[ system ]
Water
[ molecules ]
SOL 216
TOPOLOGY
cat > md.mdp <<'SETTINGS'
nsteps = 10000
nstxout-compressed = 1000
rcoulomb = 0.8
rvdw = 0.8
coulombtype = reaction-field
SETTINGS
gmx grompp -f md.mdp -c /usr/share/gromacs/top/spc216.gro -p water.top -o direct/md.tpr -maxwarn 2
cp direct/md.tpr killed
mdrun=(gmx mdrun -nt 1 -reprod -deffnm md -cpi md.cpt -cpt 0.01)

# The first attempt stands still after its first checkpoint, so that it cannot finish before that is saved.
cat > killed/kill-once.sh <<SCRIPT
mkdir $top/was-killed || exec "\$@"
"\$@" &
until [ -s md.cpt ]; do sleep 0.05; done
kill -STOP \$!
until grep -q 'Saved the checkpoint' $top/killed.log; do sleep 0.2; done
kill -KILL \$! \$\$
SCRIPT

(cd direct && "${mdrun[@]}")
(cd killed && "${cli[@]}" exec --staged --ranks 1 --mpi --checkpoint md.cpt --timeout 5m \
  --env OMPI_ALLOW_RUN_AS_ROOT=1 --env OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1 -- sh kill-once.sh "${mdrun[@]}" 2>&1 | tee ../killed.log)

grep 'Restarting from checkpoint, appending' killed/md.log
cmp direct/md.xtc killed/md.xtc
cmp direct/md.gro killed/md.gro
