"""Prints simulated reads of the lambda phage as FASTQ: python3 simulate_reads.py 1000 > data/lambda-reads/reads.fastq

A read's name has its true position and strand. Every tenth read is random, like one of another organism.
"""

import random
import sys
from pathlib import Path

LENGTH = 100
GENOME = Path(__file__).parent / "../data/genomics/lambda_phage_NC_001416.fasta"


def misread(base: str) -> str:
    other = random.choice("ACGT")
    return random.choices([base, other, base + other, ""], weights=[96, 3, 0.5, 0.5])[0]


def simulate(number: int, genome: str) -> tuple[str, str]:
    if number % 10 == 9:
        return "random", "".join(random.choices("ACGT", k=LENGTH))
    start = random.randrange(len(genome) - LENGTH)
    bases = "".join(map(misread, genome[start : start + LENGTH]))
    if random.random() < 0.5:
        return f"{start + 1}/+", bases
    return f"{start + 1}/-", bases[::-1].translate(str.maketrans("ACGT", "TGCA"))


random.seed(7)
reference = "".join(GENOME.read_text().splitlines()[1:])
for index in range(int(sys.argv[1])):
    origin, read = simulate(index, reference)
    print(f"@read-{index}/{origin}\n{read}\n+\n{'0' * len(read)}")
