#!/usr/bin/env bash
# LAMMPS in place, staged, and with a rank that is killed halfway. The arguments start Pipeline's command line.
set -euxo pipefail
exec < /dev/null
cli=("$@")
pipeline() { "${cli[@]}" "$@"; }
top=$PWD
# Debian's LAMMPS uses Open MPI, which must be told that it may run as root.
mkdir bin direct
ln -s /usr/bin/mpiexec.openmpi bin/mpiexec
export PATH=$top/bin:$PATH OMPI_ALLOW_RUN_AS_ROOT=1 OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1 OMPI_MCA_rmaps_base_oversubscribe=1

cat > direct/atoms.inc <<'DECK'
lattice fcc 0.8442
region box block 0 4 0 4 0 4
create_box 1 box
create_atoms 1 box
mass 1 1.0
velocity all create 3.0 87287 loop geom
pair_style lj/cut 2.5
pair_coeff 1 1 1.0 1.0 2.5
DECK
cat > direct/in.melt <<'DECK'
if "$(is_file(melt.restart))" then "read_restart melt.restart" else "include atoms.inc"
neigh_modify every 1 delay 0
fix 1 all nve
dump 1 all custom 10 dump.* id xu yu zu
dump_modify 1 sort id format float %.3f
run 50 upto
write_restart melt.restart
shell sh ./halfway.sh
run 100 upto
DECK
: > direct/halfway.sh
for copy in in-place ranks staged killed; do cp -r direct $copy; done
cat > killed/halfway.sh <<SCRIPT
mkdir $top/was-killed || exit 0
until grep -q 'Saved the checkpoint' $top/killed.log; do sleep 0.2; done
rank=\$PPID
[ "\$(cat /proc/\$rank/comm)" = lmp ] || rank=\$(cut -d' ' -f4 /proc/\$rank/stat)
[ "\$(cat /proc/\$rank/comm)" = lmp ] && kill -KILL \$rank
SCRIPT

(cd direct && lmp < in.melt > /dev/null)
(cd in-place && pipeline exec -- lmp < in.melt > /dev/null)
(cd ranks && pipeline exec --ranks 2 --mpi -- lmp < in.melt > /dev/null)
(cd staged && pipeline exec --staged -- lmp -in in.melt > /dev/null)
(cd killed && pipeline exec --staged --ranks 1 --mpi --checkpoint melt.restart --timeout 3m \
  --env OMPI_ALLOW_RUN_AS_ROOT=1 --env OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1 -- lmp -in in.melt 2>&1 > /dev/null | tee ../killed.log)

grep 'Reading restart file' killed/log.lammps
for copy in in-place ranks staged killed; do
  diff <(ls direct) <(ls $copy)
  for step in $(seq 0 10 100); do cmp direct/dump.$step $copy/dump.$step; done
done
