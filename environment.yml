# For conda and for Binder: the same packages as the extra `lab`, from conda-forge. tests/project/test_environment.py keeps it in step.
name: k8sedu
channels:
  - conda-forge
dependencies:
  - python>=3.11,<3.16
  - anywidget>=0.9.13
  - click>=8.2
  - cloudpickle>=3
  - cryptography>=45.0.5
  - fonttools>=4.55
  - ipython>=7.34
  - ipywidgets>=7.7.1
  - loky>=3.5,<4
  - matplotlib-base>=3.10
  - mistune>=3
  - networkx>=3.3
  - numpy>=1.26
  - pandas>=2.2.2
  - pillow>=10.1
  - pyyaml>=6
  - simpy>=4.1,<4.2
  - tqdm>=4.66
  - traitlets>=5.7.1
  - ipykernel>=6.29
  - jupyterlab>=4.2,<5
  - nbclient>=0.10
  - nbformat>=5.10
  - pip
  - pip:
      - --editable .
