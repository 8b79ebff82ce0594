# The image of the servers that Debian lacks: the conda-forge package that compose.yaml names. Official images work too.
FROM mambaorg/micromamba:2
ARG CONDA_PACKAGE
USER root
RUN micromamba install --yes --name base --channel conda-forge $CONDA_PACKAGE && micromamba clean --all --yes
ENV PATH=/opt/conda/bin:$PATH
ENTRYPOINT []
